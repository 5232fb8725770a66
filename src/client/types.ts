import type { ListQuery, Order, OrderBody, PlacedRefund, Problem, RefundBody } from './schemas.ts';

/** An optional field may also be undefined, which is not sent. */
type Params<T> = { [Key in keyof T]: object extends Pick<T, Key> ? T[Key] | undefined : T[Key] };

/** An HTTP response with any status. */
export interface ApiResponse {
  readonly status: number;
  readonly headers: Headers;
  /** Whether `fetch` has followed a redirect. The API sends none. */
  readonly redirected: boolean;
  /** Empty unless the body is a JSON object or array. */
  readonly json: Readonly<Record<string, unknown>>;
}

export interface CallOptions {
  readonly signal?: AbortSignal | undefined;
  /** The deadline of the call, with all its retries. Default 90,000. May be `Infinity`. */
  readonly timeoutMs?: number | undefined;
  /** Default: as many as fit before the deadline. */
  readonly maxRetries?: number | undefined;
}

export interface WriteOptions extends CallOptions {
  /** Store it before the call, and use it again until the call has a result. */
  readonly idempotencyKey: string;
  /** How long the API waits for the outcome before it returns an open result, 0 to 60. Default 10. */
  readonly waitSeconds?: number | undefined;
}

export type NextAction = NonNullable<Order['nextAction']>;
export type PlaceParams = Params<OrderBody>;

export type RefundParams = Params<Omit<RefundBody, 'amount'>> &
  (
    | {
        /** Minor units, or `'all'` for all that remains. With `items`, the API rejects `'all'`. */
        readonly amount: number | 'all';
      }
    | {
        /** The failed refund to pay. Without a number as the amount, all that it still owes is refunded. */
        readonly replaces: string;
        readonly amount?: never;
      }
  );

export type ListParams = Params<
  Omit<ListQuery, 'limit' | 'attention'> & { readonly limit?: number; readonly attention?: boolean }
>;

export interface OrderPage {
  readonly orders: readonly Order[];
  /** Null on the last page. */
  readonly nextCursor: string | null;
}

export interface WriteResult {
  /** Whether this is the stored response of an earlier request with the key, which may be one of this call. */
  readonly replayed: boolean;
  /** The response behind this result. It is not enumerable. */
  readonly lastResponse: ApiResponse;
}

export interface PlaceResult
  extends
    WriteResult,
    Pick<Order, 'orderId' | 'sagaId'>,
    Omit<NonNullable<Order['failure']>, 'firstOrderId'> {
  readonly status: 'confirmed' | 'cancelled' | 'processing';
  /** What the customer must do, if the payment of a `processing` order is pending. */
  readonly nextAction?: NextAction;
  /** Why the order is `cancelled`: the slug of its problem, such as `payment-declined` or `out-of-stock`. */
  readonly reason?: string;
}

/** A rejection by the provider has no amount. Read the refund for its `failureCode`. */
export type RefundResult = WriteResult &
  (
    | (PlacedRefund & { readonly status: 'succeeded' | 'pending' })
    | (Partial<PlacedRefund> &
        Pick<PlacedRefund, 'refundId' | 'orderId'> & { readonly status: 'failed' })
  );

export interface CancelResult extends Pick<Order, 'orderId' | 'sagaId'> {
  /** A `processing` order ends `cancelled`, unless it is confirmed first. */
  readonly status: 'processing' | 'cancelled';
}

export interface ErrorDetails {
  readonly problem?: Problem | undefined;
  readonly lastResponse?: ApiResponse | undefined;
  readonly idempotencyKey?: string | undefined;
  readonly orderId?: string | undefined;
  readonly outcomeUnknown?: boolean;
  readonly cause?: unknown;
}
