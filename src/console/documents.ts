/** What the API returns. */
export type {
  ActionDocument,
  OrderDocument,
  RefundDocument,
  StepDocument,
} from '../orders/documents.ts';

/** The fields of a webhook delivery that the console shows. */
export interface DeliveryDocument {
  readonly id: string;
  readonly orderId: string;
  readonly type: string;
  readonly url: string;
  readonly status: 'pending' | 'succeeded' | 'failed';
  readonly attempts: number;
  readonly lastStatusCode: number | null;
  readonly lastError: string | null;
  readonly lastResponse: string | null;
  readonly nextAttemptAt: string | null;
  readonly createdAt: string;
  readonly lastAttemptAt: string | null;
}
