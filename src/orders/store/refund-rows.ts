import { withDisputeTime } from '../../domain/account/index.ts';
import type { AnyRefund, Hold, OwnRefund, PaymentRecord } from '../../domain/account/index.ts';
import type { OrderItem } from '../../domain/order.ts';
import type { ReportedRefund } from '../../domain/payment-contract.ts';
import { resolveOf } from '../../domain/payment-steps.ts';
import { refundUnder } from '../../domain/payment-view.ts';
import { WITHDRAWN } from '../../domain/refund.ts';
import type { Refund, RefundStatus } from '../../domain/refund.ts';
import { stepKeys } from '../../saga/model/index.ts';
import type { StepRecord } from '../../saga/model/index.ts';
import { columnsOf, digestOf, toSagaRow } from '../../saga/internal/index.ts';
import type { Columns, SagaRow, SagaTable } from '../../saga/postgres/index.ts';
import { refundSaga } from '../../workflows/refund-saga.ts';
import { column, derived, mappingOf, optional, required } from './columns.ts';
import { SUPPORT_TABLES } from './support-tables.ts';

/** The workflow's input. */
const INPUT = mappingOf<Refund>({
  refundId: derived((row) => row['refund_id'] as string),
  orderId: required('order_id'),
  amountMinor: column('amount_minor', Number),
  currency: required('currency'),
  restock: required('restock'),
  items: optional('items'),
});

/** Who acted: the name of an operator's token, and the name that the caller gave. */
export interface Actor {
  readonly operator?: string;
  readonly who?: string;
}

/** The fields of a request that stay in Postgres. */
interface PrivateRefundFields {
  readonly request: Actor & { readonly reason?: string; readonly replaces?: string };
}

const PRIVATE_FIELDS = mappingOf<PrivateRefundFields>({
  request: column('request', (stored) => stored ?? {}),
});

export const REFUNDS_TABLE: SagaTable<Refund> = {
  name: 'order_refunds',
  id: 'refund_id',
  support: SUPPORT_TABLES,
  ...INPUT,
  columns: [...INPUT.columns, ...PRIVATE_FIELDS.columns],
};

/** The select list of a `RefundRow`, for the alias `o`. Add the columns `payment` and `hold` for its current state. */
export const REFUND_COLUMNS = `${columnsOf(REFUNDS_TABLE)}, o.failed_later_at, o.failed_later_code,
  (select k.items from orders k where k.order_id = o.order_id and o.restock and o.items is null) as order_items,
  (select jsonb_build_object('user_id', k.user_id, 'reference', k.reference, 'metadata', k.metadata)
    from orders k where k.order_id = o.order_id) as order_fields`;

/** The value of the column `payment`, for an order or a refund with the alias `o`. */
export const PAYMENT_OF_ORDER = `(select to_jsonb(p) from order_payments p where p.order_id = o.order_id)`;

const PAYMENT = mappingOf<PaymentRecord>({
  view: required('view'),
  seenAt: required('seen_at'),
  followsCompensation: required('follows_compensation'),
  settlements: required('settlements'),
});

export function paymentIn(row: Columns): PaymentRecord | null {
  const payment = row['payment'] as Columns | null | undefined;
  if (!payment) return null;
  const changedAt = (payment['dispute_changed_at'] as readonly string[] | null)?.at(-1);
  return withDisputeTime(PAYMENT.fromRow(payment), changedAt);
}

/** What a refund repeats of its order, so that an email about it needs no further read. */
export interface OrderFields {
  readonly userId: string | null;
  readonly reference: string | null;
  readonly metadata: Readonly<Record<string, string>>;
}

function orderFieldsIn(row: Columns): OrderFields {
  // After a restore, a refund may be rebuilt before its order.
  const order = (row['order_fields'] ?? {}) as Columns;
  return {
    userId: (order['user_id'] ?? null) as string | null,
    reference: (order['reference'] ?? null) as string | null,
    metadata: (order['metadata'] ?? {}) as OrderFields['metadata'],
  };
}

export interface RefundRow extends SagaRow<Refund>, PrivateRefundFields {
  /** The key of its call to the payment service. */
  readonly key: string;
  /** The units that it returns, unless it is rejected. A row that was read with its order lacks those of a whole restock. */
  readonly items: readonly OrderItem[];
  /** Empty in a row that was read with its order. */
  readonly order: OrderFields;
  readonly failedLaterAt: Date | undefined;
  readonly failedLaterCode: string | null;
  readonly hold?: Hold | undefined;
  /** What the stored view of the payment has under that key. */
  readonly reported?: ReportedRefund | undefined;
}

export function toRefundRow(row: Columns): RefundRow {
  const saga = toSagaRow(REFUNDS_TABLE, row);
  const key = refundKeyOf(saga.id);
  const failedLaterAt = row['failed_later_at'] as Date | string | null;
  return {
    ...saga,
    ...PRIVATE_FIELDS.fromRow(row),
    key,
    items: saga.input.items ?? ((row['order_items'] ?? []) as readonly OrderItem[]),
    order: orderFieldsIn(row),
    failedLaterAt: failedLaterAt === null ? undefined : new Date(failedLaterAt),
    failedLaterCode: row['failed_later_code'] as string | null,
    hold: (row['hold'] ?? undefined) as Hold | undefined,
    reported: refundUnder(key, paymentIn(row)?.view),
  };
}

export const refundKeyOf = (refundId: string): string =>
  stepKeys(refundSaga, refundId, 'refund').key;

/** @returns undefined unless it is the key of a refund that was requested here. */
export function refundIdOfKey(key: string | null): string | undefined {
  const refundId = /^REF-[0-9a-f]{32}/.exec(key ?? '')?.[0];
  return refundId !== undefined && key === refundKeyOf(refundId) ? refundId : undefined;
}

/** The ID that clients see. A refund of the provider gets one that stays the same. */
export function refundIdOf(orderId: string, refund: AnyRefund): string {
  if ('key' in refund) return refund.id;
  const source = [orderId, refund.id, refund.partOf ?? []].flat().join(':');
  // A restore may have lost the row of a refund that was requested here.
  return refundIdOfKey(refund.refundKey) ?? `REF-${digestOf(source).slice(0, 32)}`;
}

export function refundStatusOf({ status, failedLaterAt }: RefundRow): RefundStatus {
  if (status === 'cancelled' || failedLaterAt) return 'failed';
  return status === 'confirmed' ? 'succeeded' : 'pending';
}

export const moneyStepOf = ({ steps }: Pick<RefundRow, 'steps'>): StepRecord | undefined =>
  steps?.find(({ name }) => name === 'refund');

/** The dashboard refunds that a retry or a resolve has named. Anyone with access to Temporal can send terms in another form. */
export function inAdditionToOf({ terms }: { readonly terms?: object }): string[] {
  const { inAdditionTo } = Object(terms) as { readonly inAdditionTo?: unknown };
  return Array.isArray(inAdditionTo) ? inAdditionTo.filter((id) => typeof id === 'string') : [];
}

/** How a withdrawn call ends. Its workflow takes that as a rejection, so it restocks nothing. */
export const withdrawnResult = (isInDoubt: boolean): Partial<StepRecord> => ({
  state: 'refused',
  endedAt: new Date().toISOString(),
  // Only a resolved step keeps an `outcomeUnknown` of its own.
  details: { failureCode: WITHDRAWN, ...(isInDoubt && { outcomeUnknown: true }) },
});

export const isWithdrawn = (step: Pick<StepRecord, 'state' | 'details'> | undefined): boolean =>
  step?.state === 'refused' && step.details?.['failureCode'] === WITHDRAWN;

export const isWithdrawnInDoubt = (step: StepRecord | undefined): boolean =>
  isWithdrawn(step) && step?.details?.['outcomeUnknown'] === true;

export function toOwnRefund(row: RefundRow): OwnRefund {
  const { hold } = row;
  const step = moneyStepOf(row);
  return {
    id: row.id,
    key: row.key,
    amount: row.input.amountMinor,
    status: refundStatusOf(row),
    state: step?.state,
    resolve: resolveOf(step),
    hold,
    inAdditionTo: [
      ...(step?.interventions ?? []).flatMap(inAdditionToOf),
      ...(hold?.inAdditionTo ?? []),
    ],
    replaces: row.request.replaces,
    isWaiting: step?.waitingSince !== undefined,
    isWithdrawn: isWithdrawn(step),
    isInDoubt: step?.outcomeUnknown === true || isWithdrawnInDoubt(step),
    createdAt: new Date(row.createdAt),
    failedAt: row.status === 'cancelled' ? new Date(row.updatedAt) : row.failedLaterAt,
  };
}
