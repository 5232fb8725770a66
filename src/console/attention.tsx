/** The orders and refunds that need an operator. */
import { attentionLabel } from '../client/advice.ts';
import { actorOf } from '../client/order.ts';
import { formatMoney } from '../domain/money.ts';
import { Failure, Time, Verbatim } from './labels.tsx';
import { OrderLink } from './order-list.tsx';
import { compensationCalls, keyOf, refundCalls } from './order/calls.ts';
import type { Call } from './order/calls.ts';
import { LINKS } from './route.ts';
import { shopOf } from './shop.ts';
import { usePolled } from './use-polled.ts';
import type { Polled } from './use-polled.ts';

const REFRESH_MS = 5_000;
/** The most that the API returns of each kind. */
const LIMIT = 100;

interface Case {
  readonly orderId: string;
  readonly createdAt: string;
  readonly amount: number;
  readonly currency: string;
  readonly userId?: string | null;
  readonly attention: readonly string[];
  readonly stuck: readonly Call[];
}

export interface Attention {
  /** The cases, oldest first. */
  readonly cases: readonly Case[];
  readonly hasMore: boolean;
}

const needsOperator = ({ isStuck, debt }: Call): boolean =>
  isStuck || debt?.state === 'kept' || debt?.state === 'failed';

const nameWithHolder = ({ name, step: { hold } }: Call): string =>
  hold ? `${name}, held by ${actorOf(hold)}` : name;

export function useAttention(token: string): Polled<Attention> {
  const load = async (signal: AbortSignal): Promise<Attention> => {
    const shop = shopOf(token);
    const [{ orders, nextCursor }, refunds] = await Promise.all([
      shop.orders.page({ attention: true, limit: LIMIT }, { signal }),
      shop.refunds.needingAttention({ signal }),
    ]);
    const byOrder = new Map<string, Case>(
      orders.map((order) => [
        order.orderId,
        { ...order, stuck: compensationCalls(order).filter(needsOperator) },
      ]),
    );
    for (const refund of refunds) {
      // After a restore, a refund's order may be missing for a while.
      const known = byOrder.get(refund.orderId) ?? {
        ...refund,
        attention: [
          refund.needsAttention
            ? 'refund-stuck'
            : refund.debt?.state === 'failed'
              ? 'refund-owed'
              : 'restock-due',
        ],
        stuck: [],
      };
      byOrder.set(refund.orderId, {
        ...known,
        stuck: [...known.stuck, ...refundCalls(refund).filter(needsOperator)],
      });
    }
    // The list learns a moment later that a case has ended.
    const cases = [...byOrder.values()].filter(({ attention }) => attention.length > 0);
    cases.sort((one, other) => one.createdAt.localeCompare(other.createdAt));
    return { cases, hasMore: nextCursor !== null || refunds.length === LIMIT };
  };
  return usePolled(token, load, () => REFRESH_MS);
}

/** The number for the tab. A failed load must not look like zero. */
export function AttentionCount({ data, failure }: Polled<Attention>) {
  if (failure !== '') return <span class="badge calm">unknown</span>;
  if (data === undefined) return null;
  return (
    <span class={`badge ${data.cases.length > 0 ? 'bad' : 'calm'}`}>
      {data.cases.length}
      {data.hasMore && '+'}
    </span>
  );
}

export function AttentionPage({ data, failure }: Polled<Attention>) {
  return (
    <>
      <h1>Needs an operator</h1>
      <p class="quiet">
        Each order whose money or goods wait for someone, oldest first. Open one to see what to do.
      </p>
      <Failure text={failure} />
      {data?.cases.length === 0 && failure === '' && (
        <p class="card quiet">Nothing needs an operator.</p>
      )}
      {data !== undefined && data.cases.length > 0 && (
        <table class="list">
          <thead>
            <tr>
              <th>Order</th>
              <th class="number">Amount</th>
              <th>Why</th>
              <th>What waits</th>
              <th>Customer</th>
              <th>Created</th>
            </tr>
          </thead>
          <tbody>
            {data.cases.map(
              ({ orderId, createdAt, amount, currency, userId, attention, stuck }) => (
                <tr key={orderId}>
                  <td>
                    <OrderLink orderId={orderId} />
                  </td>
                  <td class="number amount">{formatMoney(amount, currency)}</td>
                  <td>
                    <span class="badge bad">{attention.map(attentionLabel).join(' · ')}</span>
                  </td>
                  <td class="main">
                    {stuck.map((call) => (
                      <div key={keyOf(call)}>{nameWithHolder(call)}</div>
                    ))}
                  </td>
                  <td>{userId && <Verbatim>{userId}</Verbatim>}</td>
                  <td>
                    <Time at={createdAt} />
                  </td>
                </tr>
              ),
            )}
          </tbody>
        </table>
      )}
      {data?.hasMore === true && (
        <p>
          This page has at most {LIMIT} orders and {LIMIT} refunds.{' '}
          <a href={LINKS.orders({ attention: 'true' })}>List all these orders</a>.
        </p>
      )}
    </>
  );
}
