/** The types of the routes' schemas. In the package, `scripts/client-types.ts` replaces this file. */
import type { ProblemResponse } from '../api/schemas/documents.js';
import type { ListQuery as ListSchema } from '../api/schemas/list-query.js';
import type { PlaceOrderBody } from '../api/schemas/place-order.js';
import type { RefundBody as RefundSchema } from '../api/schemas/refund.js';
import type { PlacedRefundSchema } from '../orders/document-schemas.js';
import type { DocumentOf } from '../orders/schema-parts.js';

export type { OrderDocument as Order, RefundDocument as Refund } from '../orders/documents.js';
export type { EventType } from '../webhooks/endpoints.js';
export type Problem = DocumentOf<typeof ProblemResponse>;
export type PlacedRefund = DocumentOf<typeof PlacedRefundSchema>;
export type OrderBody = DocumentOf<typeof PlaceOrderBody>;
export type RefundBody = DocumentOf<typeof RefundSchema>;
export type ListQuery = DocumentOf<typeof ListSchema>;
