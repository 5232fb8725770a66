import type { StepLine } from '../../test/support/shop-services.ts';
import type {
  AuditRun,
  DueEntry,
  ExplainEntry,
  ResponseEntry,
  InventoryLine,
  Invoke,
  Journal,
  OpenPayment,
  OrderDocument,
  Overpayment,
  PaymentLine,
  ProviderChanges,
  ReceivedEvent,
  RefundDocument,
  ReviewEntry,
  Stock,
  Timed,
} from '../journal.ts';
import type { ReplayFailure } from '../../test/support/replay-server.ts';

/** The key prefix of a refund that was made directly at the provider. */
export const OUTSIDE = 'outside:';

/** The key under which an operator compensates a step at its service. */
export const byHandKeyOf = (orderId: string, step: string): string => `by-hand:${orderId}:${step}`;

/** The attention of a cancelled order whose money the provider still holds. */
export const MONEY_KEPT = 'money-kept';

/** The attention of an order whose customer may be paid twice. */
export const OVERPAID = 'overpaid';

/** The demo service gives such a refund its ID as the key. */
export const isDashboardRefund = ({ key }: { readonly key: string }): boolean =>
  key.startsWith(OUTSIDE) || key.startsWith('re_');

/** Whether a ledger entry belongs to the refund of a confirmed order, and not to a compensation. */
export const isOfRefund = ({ key }: { readonly key: string }): boolean => key.startsWith('REF-');

export interface Request extends Timed<Invoke> {
  readonly response: Timed<ResponseEntry> | undefined;
}

/** All requests with one tenant and key. */
interface KeyFacts {
  readonly name: string;
  readonly requests: readonly Request[];
  /** The requests whose response shows that they own the key: a 2xx or a final outcome. */
  readonly accepted: readonly Request[];
  readonly orderIds: ReadonlySet<string>;
}

interface OrderFacts {
  readonly orderId: string;
  readonly tenant: string;
  readonly status: number;
  readonly statusForOthers: number;
  readonly document: OrderDocument | undefined;
  readonly charges: readonly PaymentLine[];
  /** Compensations only. The same goes for `releases`. */
  readonly refunds: readonly PaymentLine[];
  readonly reserves: readonly InventoryLine[];
  readonly releases: readonly InventoryLine[];
  /** The refunds that were requested through the API, as it lists them. */
  readonly listedRefunds: readonly RefundDocument[];
  /** The other refunds that it lists: those made at the provider, and a compensation's that has not succeeded. */
  readonly reportedRefunds: readonly RefundDocument[];
  /** Whether the provider's records have a failed refund of its compensation. */
  readonly hasFailedCompensation: boolean;
  /** What staff have refunded for a review or a hold, if it is cancelled. Its compensation returns only the rest. */
  readonly refundedByStaff: number;
  /** Its charges less that, their compensations and what was paid outside for a hold, in minor units. */
  readonly net: number;
  /** The amount that its client requested. Undefined if no response identifies the request. */
  readonly amount: number | undefined;
}

export interface Facts {
  /** Requests to the product only. An operator's direct calls to a service are excluded. */
  readonly requests: readonly Request[];
  readonly keys: readonly KeyFacts[];
  readonly orders: ReadonlyMap<string, OrderFacts>;
  readonly payment: readonly PaymentLine[];
  readonly inventory: readonly InventoryLine[];
  /** Undefined in a run without the shop's own steps. */
  readonly stepLines: readonly StepLine[] | undefined;
  readonly stock: readonly Stock[];
  /** By order. */
  readonly changes: ReadonlyMap<string, ProviderChanges>;
  readonly audits: readonly AuditRun[];
  readonly openPayments: readonly OpenPayment[];
  readonly events: readonly Timed<ReceivedEvent>[];
  readonly unreplayable: readonly ReplayFailure[];
  readonly unfinished: readonly { readonly orderId: string; readonly status: string }[];
  readonly attentionAfterMs: number;
  readonly stepDeadlineMs: number;
  /** By order. */
  readonly reviews: ReadonlyMap<string, ReviewEntry>;
  /** The orders that have an entry `interference`, or `shop-outage`. */
  readonly interfered: ReadonlySet<string>;
  readonly shopOutages: ReadonlySet<string>;
  readonly faults: readonly {
    readonly name: string;
    readonly startMs: number;
    readonly endMs: number;
  }[];
  /** The steps that an operator acted on, as `orderId step`. */
  readonly helped: ReadonlySet<string>;
  readonly byHandKeys: ReadonlySet<string>;
  /** Those of them whose call the service may have taken. */
  readonly sentByHand: ReadonlySet<string>;
  readonly dues: readonly Timed<DueEntry>[];
  /** Those that operators have seen, and those that the orders show at the end. */
  readonly overpayments: readonly (Overpayment & { readonly orderId: string })[];
  readonly explained: readonly ExplainEntry[];
  /** The Unix time from which `atMs` counts. */
  readonly epochMs: number;
}

export function factsOf(journal: Journal): Facts {
  const responses = new Map<number, Timed<ResponseEntry>>();
  for (const entry of journal) if (entry.type === 'ok') responses.set(entry.id, entry);
  const all = journal.flatMap((entry) =>
    entry.type === 'invoke' ? [{ ...entry, response: responses.get(entry.id) }] : [],
  );
  const byHand = all.filter(({ request }) => request === 'by-hand');
  const requests = all.filter(({ request }) => request !== 'by-hand');
  const payment = journal.flatMap((entry) => (entry.type === 'payment-ledger' ? entry.lines : []));
  const inventory = journal.flatMap((entry) =>
    entry.type === 'inventory-ledger' ? entry.lines : [],
  );
  const keys = keyFacts(requests);
  const amounts = new Map(
    keys.flatMap(({ accepted, orderIds }) =>
      [...orderIds].map((orderId) => [orderId, accepted[0]?.amount] as const),
    ),
  );
  const helpers = all.filter(({ request }) => /^(retry-undo|resolve-undo|by-hand)$/.test(request));
  const changes = new Map(
    journal
      .flatMap((entry) => (entry.type === 'provider-changes' ? entry.changes : []))
      .map((one) => [one.orderId, one]),
  );
  const plan = journal.find((entry) => entry.type === 'plan');
  const reviews = new Map(
    journal.filter((entry) => entry.type === 'review').map((one) => [one.orderId, one]),
  );
  const ordersWith = (type: 'interference' | 'shop-outage'): ReadonlySet<string> =>
    new Set(journal.flatMap((entry) => (entry.type === type ? entry.orderId : [])));
  const dues = journal.filter((entry) => entry.type === 'due');
  return {
    requests,
    keys,
    payment,
    inventory,
    orders: orderFacts(journal, payment, inventory, amounts, { changes, reviews, dues }),
    changes,
    stepLines: journal.find((entry) => entry.type === 'step-ledger')?.lines,
    audits: journal.filter((entry) => entry.type === 'audit'),
    stock: journal.flatMap((entry) => (entry.type === 'stock' ? entry.stock : [])),
    openPayments: journal.flatMap((entry) =>
      entry.type === 'open-payments' ? entry.payments : [],
    ),
    events: journal.filter((entry) => entry.type === 'webhook'),
    unreplayable: journal.filter((entry) => entry.type === 'unreplayable'),
    unfinished: journal.flatMap((entry) => (entry.type === 'unfinished' ? [entry] : [])),
    attentionAfterMs: plan?.attentionAfterMs ?? 0,
    stepDeadlineMs: plan?.stepDeadlineMs ?? 0,
    reviews,
    interfered: ordersWith('interference'),
    shopOutages: ordersWith('shop-outage'),
    faults: faultPeriods(journal),
    helped: new Set(helpers.map(({ orderId = '', step = '' }) => `${orderId} ${step}`)),
    byHandKeys: new Set(byHand.flatMap(({ downstreamKey }) => downstreamKey ?? [])),
    sentByHand: new Set(
      byHand.flatMap((one) => (one.response?.status === 400 ? [] : (one.downstreamKey ?? []))),
    ),
    dues,
    overpayments: journal.flatMap((entry) => {
      if (entry.type !== 'overpaid' && entry.type !== 'order') return [];
      const causes = entry.type === 'order' ? entry.document?.overpaid : entry.causes;
      return (causes ?? []).map((one) => ({ ...one, orderId: entry.orderId }));
    }),
    explained: journal.filter((entry) => entry.type === 'explain'),
    epochMs: (plan?.nowMs ?? 0) - (plan?.atMs ?? 0),
  };
}

/** A fault that failed to run has no end, and counts for a moment. */
function faultPeriods(journal: Journal): Facts['faults'] {
  const edges = journal.filter((entry) => entry.type === 'fault');
  return edges.flatMap(({ edge, name, atMs: startMs }, index) => {
    const next = edges.slice(index + 1).find((one) => one.name === name);
    return edge === 'start'
      ? { name, startMs, endMs: next?.edge === 'end' ? next.atMs : startMs }
      : [];
  });
}

function keyFacts(requests: readonly Request[]): readonly KeyFacts[] {
  const places = requests.filter(({ request, key }) => request === 'place' && key !== undefined);
  const byKey = groupBy(places, ({ tenant, key }) => `${tenant} ${key ?? ''}`);
  return [...byKey].map(([name, all]) => ({
    name,
    requests: all,
    accepted: all.filter(
      ({ response }) =>
        response !== undefined && (response.status < 300 || endOf(response) !== undefined),
    ),
    // Ignore the order in a 503. If the key has expired, an earlier order's workflow may still own
    // it.
    orderIds: new Set(
      all.flatMap(({ response }) =>
        response?.status === 503 ? [] : ((response && orderIdOf(response)) ?? []),
      ),
    ),
  }));
}

function orderFacts(
  journal: Journal,
  payment: readonly PaymentLine[],
  inventory: readonly InventoryLine[],
  amounts: ReadonlyMap<string, number | undefined>,
  { changes, reviews, dues }: Pick<Facts, 'changes' | 'reviews' | 'dues'>,
): ReadonlyMap<string, OrderFacts> {
  const isOfOrder = (line: { readonly key: string }): boolean =>
    !isOfRefund(line) && !isDashboardRefund(line);
  const money = groupBy(payment.filter(isOfOrder), ({ orderId }) => orderId);
  const goods = groupBy(inventory.filter(isOfOrder), ({ orderId }) => orderId);
  const byStaff = groupBy(payment.filter(isDashboardRefund), ({ orderId }) => orderId);
  const held = new Set(dues.flatMap(({ orderId, refundId }) => (refundId ? [] : orderId)));
  const dueOutside = new Map(
    journal.flatMap((one) =>
      one.type === 'invoke' && one.request === 'resolve-undo' && one.amount !== undefined
        ? [[one.orderId, one.amount] as const]
        : [],
    ),
  );
  const documents = journal.flatMap((entry) => (entry.type === 'order' ? [entry] : []));
  return new Map(
    documents.map(
      ({ orderId, tenant, status, statusForOthers, document, refunds: listed = [] }) => {
        const lines = money.get(orderId) ?? [];
        const charges = lines.filter(({ kind }) => kind === 'charge');
        const refunds = lines.filter(({ kind }) => kind === 'refund');
        const of = (kind: InventoryLine['kind']): InventoryLine[] =>
          (goods.get(orderId) ?? []).filter((line) => line.kind === kind);
        const hadRefund = reviews.get(orderId)?.event.endsWith('refund') === true;
        const wasHeld = held.has(orderId);
        const refundedByStaff =
          (hadRefund || wasHeld) && document?.status === 'cancelled'
            ? totalOf(byStaff.get(orderId) ?? [])
            : 0;
        const paidOutside =
          document && isCompensatedOutside(document) ? (dueOutside.get(orderId) ?? 0) : 0;
        const net = totalOf(charges) - totalOf(refunds) - refundedByStaff - paidOutside;
        return [
          orderId,
          {
            orderId,
            tenant,
            status,
            statusForOthers,
            document,
            charges,
            refunds,
            reserves: of('reserve'),
            releases: of('release'),
            listedRefunds: listed.filter(({ steps }) => steps.length > 0),
            reportedRefunds: listed.filter(({ steps }) => steps.length === 0),
            hasFailedCompensation: changes.get(orderId)?.failedRefunds.some(isOfOrder) === true,
            refundedByStaff,
            net,
            amount: amounts.get(orderId),
          },
        ];
      },
    ),
  );
}

/** Whether an operator has taken over the payment's stuck compensation, to pay it outside the provider. */
export const isCompensatedOutside = ({ steps }: OrderDocument): boolean =>
  steps.some(
    ({ compensationState, interventions = [] }) =>
      compensationState === 'resolved' && interventions.some(({ paidOutside }) => paidOutside),
  );

export const isResolved = ({ steps }: RefundDocument): boolean =>
  steps.some(({ name, state }) => name === 'refund' && state === 'resolved');

/** Whether its call was withdrawn. If that was in flight and has paid, the refund has failed first and then succeeded. */
export const isWithdrawn = ({ failureCode }: RefundDocument): boolean =>
  failureCode === 'withdrawn';

/** What operators have paid outside the provider for these refunds. They pay what their resolve says is left. */
export const paidOutsideOf = (refunds: readonly RefundDocument[]): number =>
  sum(
    refunds.filter(isResolved).flatMap(({ amount, steps }) => {
      const resolve = steps[0]?.interventions?.find(({ paidOutside }) => paidOutside);
      return resolve ? (resolve.amountLeft ?? amount) : [];
    }),
  );

/** Whether the provider's records say that this refund has failed after it had succeeded. A resolve also counts pending money. */
export const hasFailedLate = (changes: Facts['changes'], refund: RefundDocument): boolean =>
  changes
    .get(refund.orderId)
    ?.failedRefunds.some(
      ({ id, isLate }) => (isLate || isResolved(refund)) && id === refund.providerRefundId,
    ) === true;

/** The outcome that a response reports, or undefined if it is not final. */
export function endOf({ status, body }: ResponseEntry): string | undefined {
  if (status === 201) return 'confirmed';
  const type = problemOf({ body });
  return ENDS.has(type ?? '') || SHOP_ENDS.has(type ?? '') ? type : undefined;
}

export const problemOf = ({ body }: Pick<ResponseEntry, 'body'>): string | undefined =>
  /"\/problems\/([a-z-]+)"/.exec(body)?.[1];

/** The refund that a response is about. A 503 may name one that never starts. */
export const refundIdOf = ({
  status,
  headers,
}: Pick<ResponseEntry, 'status' | 'headers'>): string | undefined =>
  status === 503 ? undefined : /REF-[0-9a-f]{32}/.exec(headers['location'] ?? '')?.[0];

/** The final outcomes other than confirmed. */
export const ENDS = new Set([
  'payment-declined',
  'payment-expired',
  'out-of-stock',
  'order-cancelled',
  'payment-unavailable',
  'inventory-unavailable',
]);

/** Those that only the shop's own check and steps lead to. */
const SHOP_ENDS = new Set(['order-rejected', 'check-unavailable', 'custom-unavailable']);

/** The body that owns the key, according to the responses. Any other body is always rejected. */
export function ownerOf(requests: readonly Request[]): string | undefined {
  const owner = requests.find(
    ({ response }) =>
      response !== undefined && (response.status < 300 || endOf(response) !== undefined),
  );
  return owner?.intent ?? requests[0]?.intent;
}

export function bytesOf({ status, headers, body }: ResponseEntry): string {
  return [status, headers['content-type'], headers['location'], body].join(' | ');
}

/** The order that a response is about. */
export function orderIdOf(response: Pick<ResponseEntry, 'headers' | 'body'>): string | undefined {
  return /ORD-[0-9a-f]{32}/.exec(response.headers['location'] ?? response.body)?.[0];
}

export function parsed(response: ResponseEntry | undefined): { orderId?: string; sagaId?: string } {
  try {
    return JSON.parse(response?.body ?? '{}') as { orderId?: string; sagaId?: string };
  } catch {
    return {};
  }
}

export function groupBy<T>(
  items: readonly T[],
  nameOf: (item: T) => string,
): ReadonlyMap<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const group = groups.get(nameOf(item));
    if (group === undefined) groups.set(nameOf(item), [item]);
    else group.push(item);
  }
  return groups;
}

/** Groups values into sets by name. Skips the items for which `pairOf` returns undefined. */
export function collect<T>(
  items: Iterable<T>,
  pairOf: (item: T) => readonly [string, string] | undefined,
): ReadonlyMap<string, ReadonlySet<string>> {
  const found = new Map<string, Set<string>>();
  for (const item of items) {
    const pair = pairOf(item);
    if (pair === undefined) continue;
    found.set(pair[0], (found.get(pair[0]) ?? new Set()).add(pair[1]));
  }
  return found;
}

export const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

export const totalOf = (items: readonly { readonly amount: number }[]): number =>
  sum(items.map(({ amount }) => amount));
