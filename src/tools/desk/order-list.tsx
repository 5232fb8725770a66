import { useState } from 'preact/hooks';
import { ORDER_LIMITS } from '../../domain/limits.js';
import { reasonOf } from '../../saga/common/index.js';
import { money, STATUS_WORDS, timeOf } from '../api-client/order.js';
import type { OrderDocument } from '../api-client/order.js';
import type { Tokens } from './access.js';
import { need } from './api.js';
import { repeat, useWhileVisible } from './while-visible.js';

/** 3 s between looks at the list: one statement each. The order that is shown comes by itself. */
const REFRESH_MS = 3_000;

/** Which orders are listed, and from where on. */
export interface Listed {
  readonly view: 'mine' | 'attention';
  readonly status: string;
  readonly userId: string;
  readonly cursor: string | undefined;
}

export const NEWEST: Listed = { view: 'mine', status: '', userId: '', cursor: undefined };

interface Page {
  readonly orders: readonly OrderDocument[];
  readonly nextCursor: string | null;
}

interface OrderListProps {
  readonly tokens: Tokens;
  readonly listed: Listed;
  readonly onList: (listed: Listed) => void;
  readonly selected: string | undefined;
  readonly onSelect: (orderId: string) => void;
  /** Another number asks for a fresh list. */
  readonly version: number;
}

export function OrderList(props: OrderListProps) {
  const { tokens, listed, onList, selected, onSelect, version } = props;
  const { view, status, userId, cursor } = listed;
  const [answer, setAnswer] = useState<{ readonly of: string; readonly page: Page }>();
  const [failure, setFailure] = useState('');
  const token = view === 'attention' ? tokens.operator : tokens.tenant;
  const filters = { status: view === 'attention' ? 'needs_attention' : status, userId };
  const query = listQuery({ ...filters, cursor });
  // Rows that were asked for with another filter, or by somebody else, are none of this list.
  const list = `${token} ${listQuery(filters)}`;
  const page = answer?.of === list ? answer.page : undefined;
  const next = page?.nextCursor ?? undefined;

  useWhileVisible(
    (signal) => {
      const look = async (): Promise<void> => {
        try {
          const found = await need<Page>(`/orders?${query}`, { token, signal });
          setAnswer({ of: list, page: found });
          setFailure('');
        } catch (error) {
          if (!signal.aborted) setFailure(reasonOf(error));
        }
      };
      repeat(() => void look(), REFRESH_MS, signal);
    },
    [token, query, version],
  );

  const filter = (change: Partial<Listed>): void =>
    onList({ ...listed, cursor: undefined, ...change });
  return (
    <section class="panel" aria-labelledby="list-title" id="orders">
      <h2 id="list-title">Orders</h2>
      <div class="fields">
        <label>
          Whose orders
          <select
            value={view}
            onChange={(event) => filter({ view: event.currentTarget.value as Listed['view'] })}
          >
            <option value="mine">the client’s</option>
            <option value="attention">all that need a person</option>
          </select>
        </label>
        {view === 'mine' && (
          <label>
            Status
            <select
              value={status}
              onChange={(event) => filter({ status: event.currentTarget.value })}
            >
              <option value="">any</option>
              {Object.entries(STATUS_WORDS).map(([value, words]) => (
                <option key={value} value={value}>
                  {words}
                </option>
              ))}
            </select>
          </label>
        )}
        <label>
          User
          <input
            value={userId}
            maxLength={ORDER_LIMITS.userIdLength}
            onChange={(event) => filter({ userId: event.currentTarget.value.trim() })}
          />
        </label>
      </div>
      <p class="failure" role="alert">
        {failure}
      </p>
      {page === undefined ? (
        <p class="quiet">{failure === '' ? '…' : 'Not known.'}</p>
      ) : page.orders.length === 0 ? (
        <p class="quiet">{noneOf(listed)}</p>
      ) : (
        <ul class="orders">
          {page.orders.map((order) => (
            <li key={order.orderId}>
              <button
                type="button"
                class="order-row"
                aria-current={order.orderId === selected ? 'true' : undefined}
                onClick={() => onSelect(order.orderId)}
              >
                <span class={`status ${order.status}`}>{STATUS_WORDS[order.status]}</span>
                <span class="grow">
                  <code>…{order.orderId.slice(-8)}</code>{' '}
                  <bdi>{order.userId ?? 'user not known'}</bdi>
                  {order.reason !== null && <span class="quiet"> {order.reason}</span>}
                </span>
                <span>{money(order.amount, order.currency)}</span>
                <time class="quiet">{timeOf(order.createdAt)}</time>
              </button>
            </li>
          ))}
        </ul>
      )}
      <div class="buttons">
        <button
          type="button"
          aria-disabled={cursor === undefined}
          onClick={() => onList({ ...listed, cursor: undefined })}
        >
          Newest
        </button>
        <button
          type="button"
          aria-disabled={next === undefined}
          onClick={() => next !== undefined && onList({ ...listed, cursor: next })}
        >
          Older
        </button>
      </div>
    </section>
  );
}

function listQuery(values: Readonly<Record<string, string | undefined>>): string {
  const query = new URLSearchParams();
  for (const [name, value = ''] of Object.entries(values)) if (value !== '') query.set(name, value);
  return query.toString();
}

function noneOf({ view, userId, cursor }: Listed): string {
  const isAll = view === 'attention' && userId === '' && cursor === undefined;
  return isAll ? 'No order needs a person.' : 'No orders here.';
}
