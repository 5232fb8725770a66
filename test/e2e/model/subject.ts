import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { Debt as ShownDebt } from '../../../src/domain/account/index.ts';
import type { RunningStack, ServiceProbe } from '../../support/stack.ts';
import { until } from '../../support/until.ts';
import { retried } from '../../support/wire.ts';
import { providerOf } from './provider.ts';
import type { Provider } from './provider.ts';
import type { Behavior, Services } from './services.ts';

export const KINDS = [
  'sold-out order',
  'cancelled order',
  'partial refund',
  'refund with restock',
] as const;
export type Kind = (typeof KINDS)[number];

/** The steps that return money, and those that return stock. */
const STEPS = { order: ['payment', 'inventory'], refund: ['refund', 'restock'] } as const;

const CHARGE = 1_000;
const PARTIAL_REFUND = 600;

/** A compensation, or a step of a refund, as the API shows it. */
export interface StepView {
  readonly name: string;
  readonly state: string;
  readonly waitingSince?: string;
  readonly outcomeUnknown?: true;
  readonly hold?: { readonly why: string };
  readonly interventions?: readonly { readonly action: string; readonly why: string }[];
}

export interface View {
  readonly status: string;
  readonly needsOperator: boolean;
  /** The money that the saga reports as still owed after its end. */
  readonly reportedDebt: number;
  /** What the account says about the saga's money. */
  readonly debt: ShownDebt | undefined;
  readonly steps: readonly StepView[];
}

/** What the customer or the warehouse must get back through one step. */
export interface Debt {
  readonly step: string;
  readonly operation: 'refund' | 'release';
  readonly service: ServiceProbe;
  /** Minor units or reservations, by the service's records. Pending and disputed money counts as returned. */
  readonly balance: () => Promise<{ readonly owed: number; readonly returned: number }>;
}

/**
 * One order or refund under test, and the log of what was done to it. Its requests are repeated on a 503, because
 * a busy API may not get a database connection in time.
 */
export interface Subject {
  readonly stack: RunningStack;
  readonly services: Services;
  readonly type: keyof typeof STEPS;
  readonly id: string;
  readonly orderId: string;
  readonly workflowId: string;
  /** The path of its document in the API. */
  readonly path: string;
  readonly provider: Provider;
  readonly debts: readonly [Debt, ...Debt[]];
  readonly log: string[];
  /** @returns undefined while its row is lost. */
  readonly read: () => Promise<View | undefined>;
}

/** How the services treat the calls that return the money and the stock, and how the operator pays. */
export interface Start {
  readonly refund: Behavior;
  readonly release: Behavior;
  /** The provider leaves our refunds pending. */
  readonly hasSlowRefunds?: boolean;
  /** How the operator returns money. Default: by bank transfer, and says so only once the resolve is held. */
  readonly way?: 'paidOutside' | 'dashboard' | undefined;
}

/** Starts a saga that has to return money, and perhaps stock. */
export async function startSubject(
  stack: RunningStack,
  services: Services,
  kind: Kind,
  start: Start,
): Promise<Subject> {
  const type = kind.endsWith('order') ? 'order' : 'refund';
  const orderId = await placeOrder(stack, services, kind, start);
  const id = type === 'order' ? orderId : await requestRefund(stack, orderId, kind);
  const path = type === 'order' ? `/orders/${id}` : `/orders/${orderId}/refunds/${id}`;
  const { rows } = await stack.ordersPool.query<{ workflowId: string }>(
    'select workflow_id as "workflowId" from claims where resource_id = $1',
    [id],
  );
  return {
    stack,
    services,
    type,
    id,
    orderId,
    path,
    workflowId: rows[0]!.workflowId,
    provider: providerOf(stack.payment, orderId),
    debts: debtsOf(stack, orderId, kind, STEPS[type]),
    log: [`${kind} ${id}: ${JSON.stringify(start)}`],
    read: () => readView(stack, path, type),
  };
}

async function placeOrder(
  stack: RunningStack,
  services: Services,
  kind: Kind,
  { refund, release, hasSlowRefunds }: Start,
): Promise<string> {
  const paymentMethod = hasSlowRefunds ? 'pm_refund_pending' : 'pm_ok';
  const items = [{ sku: kind === 'sold-out order' ? 'SOLD-OUT' : 'DEFAULT', quantity: 1 }];
  const options = { key: randomUUID(), headers: { prefer: 'respond-async' } };
  const { json } = await retried(() =>
    stack.post({ userId: 'u1', amount: CHARGE, items, paymentMethod }, options),
  );
  const orderId = String(json['orderId']);
  const status = async () => (await retried(() => stack.get(`/orders/${orderId}`))).json['status'];
  const isCancelled = kind === 'cancelled order';
  await services.set(orderId, {
    refund,
    release,
    ...(isCancelled && { reserve: 'loses its response' }),
  });
  if (isCancelled) {
    await until(async () => (await stack.inventory.kinds(orderId)).includes('reserve'));
    assert.equal((await retried(() => stack.send(`/orders/${orderId}/cancel`))).status, 202);
  }
  await until(async () => (await status()) !== 'processing');
  // From here on, a run that wrongly goes forward again can confirm the order.
  if (isCancelled) await services.set(orderId, { reserve: 'works' });
  return orderId;
}

async function requestRefund(stack: RunningStack, orderId: string, kind: Kind): Promise<string> {
  const options = {
    body: kind === 'partial refund' ? { amount: PARTIAL_REFUND } : { restock: true },
    headers: { 'idempotency-key': randomUUID(), prefer: 'respond-async' },
  };
  const { status, json, text } = await retried(() =>
    stack.send(`/orders/${orderId}/refunds`, options),
  );
  assert.ok(status === 201 || status === 202, text);
  return String(json['refundId']);
}

function debtsOf(
  { payment, inventory }: RunningStack,
  orderId: string,
  kind: Kind,
  [moneyStep, stockStep]: readonly [string, string],
): Subject['debts'] {
  const money: Debt = {
    step: moneyStep,
    operation: 'refund',
    service: payment,
    balance: async () => ({
      owed: kind === 'partial refund' ? PARTIAL_REFUND : CHARGE,
      returned: (await providerOf(payment, orderId).read()).returned,
    }),
  };
  const stock: Debt = {
    step: stockStep,
    operation: 'release',
    service: inventory,
    balance: async () => {
      const kinds = await inventory.kinds(orderId);
      const count = (wanted: string): number => kinds.filter((one) => one === wanted).length;
      return { owed: count('reserve'), returned: count('release') };
    },
  };
  return kind === 'partial refund' ? [money] : [money, stock];
}

async function readView(
  stack: RunningStack,
  path: string,
  type: Subject['type'],
): Promise<View | undefined> {
  const { status, json, text } = await retried(() => stack.get(path, 'ops-token'));
  if (status === 404) return undefined;
  assert.equal(status, 200, text);
  const steps = json['steps'] as (StepView & { readonly compensationState: string })[];
  // Without its row, a refund shows what the provider has, and no steps.
  if (type === 'refund' && steps.length === 0) return undefined;
  const debts = (json['debts'] ?? []) as ShownDebt[];
  return {
    debt: type === 'order' ? debts[0] : (json['debt'] as ShownDebt | undefined),
    status: String(json['status']),
    needsOperator: json['status'] === 'needs_attention' || json['needsAttention'] === true,
    reportedDebt: Number((json['status'] === 'failed' ? json['amount'] : json['amountKept']) ?? 0),
    steps: steps.map((step) =>
      type === 'order' ? { ...step, state: step.compensationState } : step,
    ),
  };
}
