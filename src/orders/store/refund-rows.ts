import type { OwnRefund } from '../../domain/money-facts.js';
import { refundUnder, resolveOf } from '../../domain/money-facts.js';
import type { OrderItem } from '../../domain/order.js';
import type { PaymentView, ReportedRefund } from '../../domain/payment-contract.js';
import type { Refund, RefundStatus } from '../../domain/refund.js';
import { stepKeys } from '../../saga/model/index.js';
import type { Intervention, StepRecord } from '../../saga/model/index.js';
import { columnsOf, toSagaRow } from '../../saga/postgres/index.js';
import type { Columns, SagaRow, SagaTable } from '../../saga/postgres/index.js';
import { refundSaga } from '../../workflows/refund-saga.js';
import { column, derived, mappingOf, optional, required } from './columns.js';
import { SUPPORT_TABLES } from './support-tables.js';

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
  readonly request: Actor & { readonly reason?: string };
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

/** The select list of a `RefundRow`, for the alias `o`. Add the column `payment` for what the provider reports. */
export const REFUND_COLUMNS = `${columnsOf(REFUNDS_TABLE)}, o.failed_later_at, o.failed_later_code, o.duplicate_warning,
  (select k.items from orders k where k.order_id = o.order_id and o.restock and o.items is null) as order_items`;

/** The value of the column `payment`, for an order or a refund with the alias `o`. */
export const PAYMENT_OF_ORDER = `(select to_jsonb(p) from order_payments p where p.order_id = o.order_id)`;

/** The guard's last warning that someone may have made a refund at the provider already. */
export interface DuplicateWarning {
  /** The provider's ids of the dashboard refunds. */
  readonly refundIds: readonly string[];
  /** The time of the warning, by Postgres's clock. */
  readonly at: string;
  /** How many retries operators had stored by then. */
  readonly retries: number;
}

export interface RefundRow extends SagaRow<Refund>, PrivateRefundFields {
  /** The key of its call to the payment service. */
  readonly key: string;
  /** The units that it returns, unless it is rejected. A row that was read with its order lacks those of a whole restock. */
  readonly items: readonly OrderItem[];
  readonly hasFailedLater: boolean;
  readonly failedLaterCode: string | null;
  readonly duplicateWarning?: DuplicateWarning | undefined;
  /** What the stored view of the payment has under that key. */
  readonly reported?: ReportedRefund | undefined;
}

export function toRefundRow(row: Columns): RefundRow {
  const saga = toSagaRow(REFUNDS_TABLE, row);
  const key = refundKeyOf(saga.id);
  const payment = row['payment'] as { readonly view: PaymentView } | null | undefined;
  return {
    ...saga,
    ...PRIVATE_FIELDS.fromRow(row),
    key,
    items: saga.input.items ?? ((row['order_items'] ?? []) as readonly OrderItem[]),
    hasFailedLater: row['failed_later_at'] !== null,
    failedLaterCode: row['failed_later_code'] as string | null,
    duplicateWarning: withoutFailed(
      row['duplicate_warning'] as DuplicateWarning | null,
      payment?.view,
    ),
    reported: refundUnder(key, payment?.view),
  };
}

/** A refund that has failed is no duplicate. */
function withoutFailed(
  warning: DuplicateWarning | null,
  view: PaymentView | undefined,
): DuplicateWarning | undefined {
  if (!warning) return undefined;
  const refundIds = warning.refundIds.filter(
    (id) => !view?.providerRefunds.some((one) => one.id === id && one.status === 'failed'),
  );
  return refundIds.length > 0 ? { ...warning, refundIds } : undefined;
}

export const refundKeyOf = (refundId: string): string =>
  stepKeys(refundSaga, refundId, 'refund').key;

export function refundStatusOf({ status, hasFailedLater }: RefundRow): RefundStatus {
  if (status === 'cancelled' || hasFailedLater) return 'failed';
  return status === 'confirmed' ? 'succeeded' : 'pending';
}

export const moneyStepOf = ({ steps }: Pick<RefundRow, 'steps'>): StepRecord | undefined =>
  steps?.find(({ name }) => name === 'refund');

/** Marks a retry whose operator has not looked at the refund, and so has seen no warning. */
export const BULK_TERMS = { bulk: true } as const;

/** Those made through the API for this one refund. A reset can send a bare signal again, with a new time. */
export const retriesOf = (row: RefundRow): readonly Intervention[] =>
  (moneyStepOf(row)?.interventions ?? []).filter(
    ({ action, operator, terms }) =>
      action === 'retry' && operator !== undefined && !(terms && 'bulk' in terms),
  );

/**
 * The warning, unless an operator has retried the refund since. The time alone would trust a clock that was set back.
 * The count alone would trust an earlier retry that a history brings back after a restore.
 */
export function openWarningOf(row: RefundRow): DuplicateWarning | undefined {
  const warning = row.duplicateWarning;
  if (warning === undefined) return undefined;
  const later = retriesOf(row).slice(warning.retries);
  return later.some(({ at }) => Date.parse(at) >= Date.parse(warning.at)) ? undefined : warning;
}

export const toOwnRefund = (row: RefundRow): OwnRefund => ({
  id: row.id,
  key: row.key,
  amount: row.input.amountMinor,
  status: refundStatusOf(row),
  state: moneyStepOf(row)?.state,
  resolve: resolveOf(moneyStepOf(row)),
  createdAt: new Date(row.createdAt),
});
