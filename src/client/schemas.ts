/** The types of the routes' schemas. In the package, `scripts/client-types.ts` replaces this file. */
import type { ProblemResponse } from '../api/schemas/documents.ts';
import type { ListQuery as ListSchema } from '../api/schemas/list-query.ts';
import type { PlaceOrderBody } from '../api/schemas/place-order.ts';
import type { RefundBody as RefundSchema } from '../api/schemas/refund.ts';
import type { PlacedRefundSchema } from '../orders/refund-schemas.ts';
import type { DocumentOf } from '../orders/schema-parts.ts';

export type { OrderDocument as Order, RefundDocument as Refund } from '../orders/documents.ts';
export type { EventType } from '../webhooks/endpoints.ts';
export type Problem = DocumentOf<typeof ProblemResponse>;
export type PlacedRefund = DocumentOf<typeof PlacedRefundSchema>;
export type OrderBody = DocumentOf<typeof PlaceOrderBody>;
export type RefundBody = DocumentOf<typeof RefundSchema>;
export type ListQuery = DocumentOf<typeof ListSchema>;
