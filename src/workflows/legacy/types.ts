/** The payloads of version 1. `src/orders/legacy` is the other side of them. */

export type StepName = 'payment' | 'inventory';
export type CancelReason = string;
export type OrderStatus =
  'processing' | 'compensating' | 'needs_attention' | 'confirmed' | 'cancelled';

export interface OrderItem {
  readonly sku: string;
  readonly quantity: number;
}

export interface Order {
  readonly orderId: string;
  readonly tenant: string;
  readonly amountMinor: number;
  readonly currency: string;
  readonly items: readonly OrderItem[];
  readonly paymentMethod: string;
}

export interface Limits {
  readonly stepTimeoutMs: number;
  readonly stepDeadlineMs: number;
  readonly attentionAfterSeconds: number;
  readonly claimTtlSeconds: number;
}

export interface PlaceOrderInput {
  readonly inputVersion: 1;
  readonly isFirstStart: boolean;
  readonly isCancelled?: boolean;
  readonly order: Order;
  readonly claim: object;
  readonly limits: Limits;
}

export interface RepairOrderInput extends PlaceOrderInput {
  readonly workflowId: string;
}

export type OrderOutcome =
  | { readonly answerVersion: 1; readonly status: 'confirmed' }
  | { readonly answerVersion: 1; readonly status: 'cancelled'; readonly reason: CancelReason };

export interface OperatorCommand {
  readonly step: StepName;
  readonly who: string;
  readonly operator?: string;
  readonly why: string;
}

export interface Intervention extends Omit<OperatorCommand, 'step'> {
  readonly action: 'retry' | 'resolve';
  readonly at: string;
}

export interface StepRecord {
  readonly name: StepName;
  readonly key: string;
  readonly state: 'pending' | 'running' | 'done' | 'refused' | 'unknown';
  readonly compensationKey: string;
  readonly compensationState: 'none' | 'pending' | 'running' | 'done' | 'stuck' | 'resolved';
  readonly attempts?: number;
  readonly interventions?: readonly Intervention[];
}

export interface OrderProgress {
  readonly status: OrderStatus;
  readonly steps: readonly StepRecord[];
}

export type Decision =
  | { readonly decision: 'keep' }
  | {
      readonly decision: 'undo';
      readonly reason: CancelReason;
      readonly dealtWith?: readonly StepRecord[];
    };

export interface FollowedDecision {
  readonly decision: Decision;
  readonly isReset: boolean;
}

export interface Attempts {
  readonly attempts: number;
}

export interface Undone extends Attempts {
  readonly before?: Pick<StepRecord, 'compensationState' | 'interventions'>;
}

export interface RefusalDetails {
  readonly isFirstCall: boolean;
}

export interface UnknownDetails {
  readonly retryAfterMs: number;
  readonly isAsked?: true;
}

export interface Activities {
  chargePayment(input: object): Promise<Attempts>;
  reserveInventory(input: object): Promise<Attempts>;
  refundPayment(input: object): Promise<Undone>;
  releaseInventory(input: object): Promise<Undone>;
  decideToUndo(input: object): Promise<FollowedDecision>;
  recordAttention(input: object): Promise<readonly StepRecord[]>;
  recordOutcome(input: object): Promise<Decision>;
}

/** A worker of de654b5 makes several calls in one local activity, and reports each. */
export interface PlannedCall {
  readonly activity: string;
  readonly input: unknown;
}

export type CallResult = Pick<PlannedCall, 'activity'> &
  (
    | { readonly value: unknown }
    | {
        readonly failure: {
          readonly type: string;
          readonly message: string;
          readonly details: unknown[];
        };
      }
  );

export interface FurtherResults {
  readonly further?: readonly CallResult[];
  readonly goesOn?: true;
}
