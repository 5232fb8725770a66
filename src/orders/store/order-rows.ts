import { accountOf } from '../../domain/account/index.ts';
import type {
  Account,
  Debt,
  Hold,
  MoneyAction,
  PaymentRecord,
  SettledRefund,
} from '../../domain/account/index.ts';
import { entriesIn } from '../../domain/added-steps.ts';
import type { ShopStepKind } from '../../domain/added-steps.ts';
import type { Attention } from '../../domain/attention.ts';
import { withoutUnits } from '../../domain/items.ts';
import type { CancelCause } from '../../domain/money-gone.ts';
import type { Order, OrderItem } from '../../domain/order.ts';
import type { PartialCapture } from '../../domain/partial-capture.ts';
import { returnedRefundsIn } from '../../domain/payment-view.ts';
import { rejectedReturnsOf } from '../../domain/rejected-returns.ts';
import type { RejectedReturn, Return } from '../../domain/rejected-returns.ts';
import { amountColumns, amountOf } from '../../platform/postgres/amount-columns.ts';
import type { Limits } from '../../saga/model/index.ts';
import { columnsOf, toSagaRow } from '../../saga/internal/index.ts';
import type { Columns, SagaRow, SagaTable } from '../../saga/postgres/index.ts';
import { attentionList, attentionOfOrder, orderWaitMs } from './attention.ts';
import { column, derived, mappingOf, nullable, optional, required } from './columns.ts';
import { holdOf } from './held-calls.ts';
import { MONEY_ACTIONS_OF_ORDER, moneyActionsIn } from './money-action-rows.ts';
import { DEFAULT_PLAN } from './plan.ts';
import {
  isWithdrawn,
  moneyStepOf,
  PAYMENT_OF_ORDER,
  paymentIn,
  refundIdOf,
  refundKeyOf,
  toOwnRefund,
  toRefundRow,
} from './refund-rows.ts';
import type { Actor, RefundRow } from './refund-rows.ts';
import { SUPPORT_TABLES } from './support-tables.ts';

const plannedEntries = (kind: ShopStepKind) =>
  derived((row): readonly string[] | undefined => {
    const entries = entriesIn(row['plan'] as string[], kind);
    return entries.length > 0 ? entries : undefined;
  });

/** The workflow's input. The API builds it with its fields in this same order. */
const INPUT = mappingOf<Order>({
  orderId: derived((row) => row['order_id'] as string),
  tenant: derived((row) => row['tenant'] as string),
  amountMinor: {
    names: Object.keys(amountColumns(0)),
    write: (amount) => (amount === undefined ? {} : amountColumns(amount)),
    read: amountOf,
  },
  currency: required('currency'),
  items: required('items'),
  paymentMethod: required('payment_method'),
  paymentCustomer: optional('payment_customer'),
  returnUrl: optional('return_url'),
  description: optional('description'),
  capture: derived((row) => ((row['plan'] as string[]).includes('capture') ? 'manual' : undefined)),
  checks: plannedEntries('check'),
  customSteps: plannedEntries('custom'),
  responseVersion: column('response_version', (stored) => (stored === 2 ? 2 : undefined)),
});

/** The fields of a request that stay in Postgres. A row that was rebuilt from Temporal does not have them. */
export interface PrivateFields {
  readonly userId: string | null;
  readonly reference: string | null;
  readonly metadata: Readonly<Record<string, string>>;
}

export const PRIVATE_FIELDS = mappingOf<PrivateFields>({
  userId: nullable('user_id'),
  reference: nullable('reference'),
  metadata: column('metadata', (stored) => (stored ?? {}) as PrivateFields['metadata']),
});

/** The table `orders`. It has the whole request, because the workflow may have to start again. */
export const ORDERS_TABLE: SagaTable<Order> = {
  name: 'orders',
  id: 'order_id',
  support: SUPPORT_TABLES,
  defaultPlan: DEFAULT_PLAN,
  ...INPUT,
  columns: [...PRIVATE_FIELDS.columns, ...INPUT.columns],
};

/** The select list of an `OrderRequest`, for the alias `o`. */
export const REQUEST_COLUMNS = columnsOf(ORDERS_TABLE);

const ownColumns = (limits: Limits): string =>
  `${REQUEST_COLUMNS}, o.cancelled_by, o.redacted_at, o.settled_refunds, o.captured_minor,
    (select account_since from settings) as account_since,
    case when o.status = 'processing' then ${orderWaitMs('o', limits)} end as wait_ms`;

const REFUNDS = `
  select jsonb_agg(to_jsonb(r) || jsonb_build_object('hold', ${holdOf('r.refund_id')}) order by r.created_at, r.refund_id)
  from order_refunds r where r.order_id = o.order_id`;

/** The select list of an `OrderRow`, for the alias `o`. */
export const orderColumns = (limits: Limits): string =>
  `${ownColumns(limits)}, ${PAYMENT_OF_ORDER} as payment, (${REFUNDS}) as refunds, ${attentionList(limits)} as attention,
    case when o.decision = 'undo' then ${holdOf('o.order_id')} end as hold, ${MONEY_ACTIONS_OF_ORDER} as money_actions`;

/** Reads the `OrderRow` of any tenant's order, whose ID is $1. */
export const selectOrder = (limits: Limits): string =>
  `select ${orderColumns(limits)} from orders o where o.order_id = $1`;

/** The select list for a copy of the row from before the order had refunds, without `payment`. @param at the SQL of the copy's time. */
export const snapshotColumns = (limits: Limits, at: string): string =>
  `${ownColumns(limits)}, ${attentionOfOrder(limits, at)} as attention`;

/** An order's request and steps, without what other tables add. */
export interface OrderRequest extends SagaRow<Order>, PrivateFields {}

export const toOrderRequest = (row: Columns): OrderRequest => ({
  ...toSagaRow(ORDERS_TABLE, row),
  ...PRIVATE_FIELDS.fromRow(row),
});

export interface OrderRow extends OrderRequest, Account {
  /** Null unless the payment was read under the capability `changes`. */
  readonly payment: PaymentRecord | null;
  readonly settledRefunds: readonly SettledRefund[];
  /** The resolve that holds the payment's compensation. */
  readonly hold?: Hold | undefined;
  readonly moneyActions: readonly MoneyAction[];
  readonly accountSince?: Date | undefined;
  readonly partialCapture?: PartialCapture | undefined;
  /** The units that are still out: no refund has returned them or is about to. */
  readonly returnable: readonly OrderItem[];
  /** The part of `returnable` that waits for a restock. */
  readonly rejectedReturns: readonly RejectedReturn[];
  readonly attention: readonly Attention[];
  readonly cancelledBy: Actor & { readonly cause?: CancelCause };
  /** How long its waiting step may wait in all, if it is `processing` and has one. */
  readonly waitMs?: number | undefined;
  readonly redactedAt?: Date | undefined;
}

export function toOrderRow(row: Columns): OrderRow {
  const request = toOrderRequest(row);
  const amountCharged = Number(row['captured_minor'] ?? 0);
  const order = {
    ...request,
    ...(amountCharged > 0 && {
      partialCapture: { amountCharged, currency: request.input.currency },
    }),
    attention: row['attention'] as readonly Attention[],
    settledRefunds: (row['settled_refunds'] ?? []) as readonly SettledRefund[],
    hold: (row['hold'] ?? undefined) as Hold | undefined,
    moneyActions: moneyActionsIn(row),
    accountSince: (row['account_since'] ?? undefined) as Date | undefined,
    cancelledBy: row['cancelled_by'] ?? {},
    waitMs: (row['wait_ms'] ?? undefined) as number | undefined,
    redactedAt: (row['redacted_at'] ?? undefined) as Date | undefined,
  };
  return withPayment(order, refundsIn(row), paymentIn(row));
}

/** @param refundId undefined for the debt of the payment. */
export const debtIn = ({ debts }: OrderRow, refundId?: string): Debt | undefined =>
  debts.find((one) => one.refundId === refundId);

export const refundsIn = (row: Columns): readonly RefundRow[] =>
  ((row['refunds'] ?? []) as Columns[]).map(toRefundRow);

/** An order with the money and the units that follow from these refunds and this view. */
export function withPayment(
  order: Omit<OrderRow, keyof Account | 'payment' | 'returnable' | 'rejectedReturns'>,
  refunds: readonly RefundRow[],
  payment: PaymentRecord | null,
): OrderRow {
  const facts = { order, refunds: refunds.map(toOwnRefund), record: payment };
  const account = accountOf(facts, (one) => refundIdOf(order.id, one));
  const returns = returnsIn(refunds, order.input);
  // A rejected refund returns nothing. One that fails later has returned its units all the same.
  const returned = returns.filter(({ rejectedAt }) => !rejectedAt).flatMap(({ items }) => items);
  const returnable = order.status === 'confirmed' ? withoutUnits(order.input.items, returned) : [];
  const rejectedReturns = rejectedReturnsOf(
    returns,
    account.failedRefunds,
    order.moneyActions,
    returnable,
  );
  const owed = account.debts.filter(({ state }) => state === 'failed').map((one) => one.refundId);
  const ofAccount = {
    'money-kept': account.money.amountKept > 0,
    'refund-returned': returnedRefundsIn(payment?.view).length > 0,
    overpaid: account.overpaid.length > 0,
    'refund-owed': owed.length > 0,
    'restock-due': rejectedReturns.some(({ refundId }) => !owed.includes(refundId)),
  };
  const attention = [
    ...order.attention.filter((value) => !(value in ofAccount)),
    ...(Object.keys(ofAccount) as (keyof typeof ofAccount)[]).filter((value) => ofAccount[value]),
  ].sort();
  return { ...order, ...account, payment, returnable, rejectedReturns, attention };
}

const returnsIn = (refunds: readonly RefundRow[], { items }: Order): Return[] =>
  refunds
    .filter(
      (one) => one.input.restock && !(one.status === 'cancelled' && isWithdrawn(moneyStepOf(one))),
    )
    .map((one) => ({
      refundId: one.id,
      items: one.input.items ?? items,
      createdAt: new Date(one.createdAt),
      rejectedAt: one.status === 'cancelled' ? rejectionTimeOf(one) : undefined,
    }));

/** A row that was rebuilt after a restore has the time of that, and its step the time by a worker's clock. */
function rejectionTimeOf(refund: RefundRow): Date {
  const storedAt = new Date(refund.updatedAt);
  const endedAt = new Date(moneyStepOf(refund)?.endedAt ?? storedAt);
  return endedAt < storedAt ? endedAt : storedAt;
}

/** An order as it would be without one refund. The provider may have it already, if a restore has lost its row. */
export function withoutRefund(
  order: OrderRow,
  refunds: readonly RefundRow[],
  refundId: string,
): OrderRow {
  const { payment } = order;
  const providerRefunds = (payment?.view.providerRefunds ?? []).filter(
    ({ refundKey }) => refundKey !== refundKeyOf(refundId),
  );
  const others = refunds.filter(({ id }) => id !== refundId);
  return withPayment(
    order,
    others,
    payment && { ...payment, view: { ...payment.view, providerRefunds } },
  );
}
