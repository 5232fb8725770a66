import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { formatMoney } from '../domain/money.ts';
import type { SagaStatus } from '../saga/model/index.ts';
import { shopOf } from './shop.ts';
import type { OrderDocument } from './documents.ts';
import { Failure, Status, Time, Verbatim } from './labels.tsx';
import { NoOrders } from './no-orders.tsx';
import { LINKS, queryString } from './route.ts';
import { tokenOf } from './tokens.tsx';
import type { Tokens } from './tokens.tsx';
import { usePolled } from './use-polled.ts';

const REFRESH_MS = 5_000;

/** The API filters by the saga's status, and most of those cover several of a row's. */
const STATUSES: Readonly<Record<SagaStatus, string>> = {
  confirmed: 'Paid or refunded',
  processing: 'Processing or waiting',
  cancelled: 'Declined, sold out or cancelled',
  compensating: 'Cancelling',
  needs_attention: 'Cancelling, needs an operator',
};

const ANSWERS = { true: 'Yes', false: 'No' };

const FILTER_LABELS = {
  status: 'Status',
  attention: 'Needs an operator',
  userId: 'Customer',
  tenant: 'Tenant',
  from: 'Created from',
  to: 'Created to',
};
type FilterName = keyof typeof FILTER_LABELS;

interface OrderListProps {
  readonly tokens: Tokens;
  /** The search, the filters and the cursor, from the page's URL. */
  readonly query: URLSearchParams;
}

export function OrderList({ tokens, query }: OrderListProps) {
  const token = tokenOf(tokens);
  const hasTenants = tokens.caller.tenant === null;
  const value = (name: string): string => query.get(name) ?? '';
  const filters = {
    q: value('q'),
    userId: value('userId'),
    status: value('status'),
    attention: value('attention'),
    from: value('from'),
    to: value('to'),
    tenant: hasTenants ? value('tenant') : '',
  };
  const { q, from, to, ...others } = filters;
  const cursor = value('cursor');
  const search = queryString({
    ...others,
    search: q,
    createdFrom: localTime(from, '00:00:00.000'),
    createdTo: localTime(to, '23:59:59.999'),
    cursor,
  });
  const { data, failure, reload } = usePolled(
    `${token} ${search}`,
    (signal) =>
      shopOf(token).orders.page(Object.fromEntries(new URLSearchParams(search)), { signal }),
    () => REFRESH_MS,
  );

  const form = useFilledForm(filters);
  const apply = (): void => {
    const fields = [...new FormData(form.current ?? undefined)] as [string, string][];
    location.hash = LINKS.orders(
      Object.fromEntries(fields.map(([name, text]) => [name, text.trim()])),
    );
  };
  const [isUnfolded, setUnfolded] = useState(false);
  const activeFilters = describeFilters({ ...others, from, to });
  const activeCount = activeFilters.length;
  const isFiltered = queryString(filters) !== '';
  return (
    <>
      <h1>Orders</h1>
      <form
        role="search"
        ref={form}
        onSubmit={(event) => {
          event.preventDefault();
          apply();
          reload();
        }}
      >
        <div class="search">
          <input
            type="search"
            name="q"
            aria-label="Search"
            placeholder="Reference, customer, or the ID of an order, payment or refund"
          />
          <button type="submit" class="primary">
            Search
          </button>
        </div>
        <button
          type="button"
          class="link filters-toggle"
          aria-expanded={isUnfolded}
          onClick={() => setUnfolded(!isUnfolded)}
        >
          {isUnfolded ? 'Hide' : 'Show'} filters{activeCount > 0 && ` (${activeCount} active)`}
        </button>
        <div class="fields filters">
          <label>
            {FILTER_LABELS.status}
            <select name="status" onChange={apply}>
              <option value="">Any</option>
              {Object.entries(STATUSES).map(([status, label]) => (
                <option key={status} value={status}>
                  {label}
                </option>
              ))}
            </select>
          </label>
          <label>
            {FILTER_LABELS.attention}
            <select name="attention" onChange={apply}>
              <option value="">Any</option>
              <option value="true">{ANSWERS.true}</option>
              <option value="false">{ANSWERS.false}</option>
            </select>
          </label>
          {filters.userId !== '' && (
            <label>
              {FILTER_LABELS.userId}
              <input name="userId" onChange={apply} />
            </label>
          )}
          {hasTenants && (
            <label>
              {FILTER_LABELS.tenant}
              <input name="tenant" placeholder="All" onChange={apply} />
            </label>
          )}
          <label>
            {FILTER_LABELS.from}
            <input type="date" name="from" max="9999-12-31" onChange={apply} />
          </label>
          <label>
            {FILTER_LABELS.to}
            <input type="date" name="to" max="9999-12-31" onChange={apply} />
          </label>
          {isFiltered && <a href={LINKS.orders()}>Clear filters</a>}
        </div>
      </form>
      <Failure text={failure} />
      {data === undefined && failure === '' && <p class="quiet">Loading…</p>}
      {data?.orders.length === 0 && <NoOrders q={q} filters={activeFilters} />}
      {data !== undefined && data.orders.length > 0 && (
        <OrderTable orders={data.orders} hasTenants={hasTenants} />
      )}
      <div class="buttons end">
        {cursor !== '' && (
          <a class="button" href={LINKS.orders(filters)}>
            Newest
          </a>
        )}
        {typeof data?.nextCursor === 'string' && (
          <a class="button" href={LINKS.orders({ ...filters, cursor: data.nextCursor })}>
            Older
          </a>
        )}
      </div>
    </>
  );
}

/** Describes each filter that is set as the form shows it, such as "Customer: ada". */
function describeFilters(filters: Readonly<Record<FilterName, string>>): string[] {
  const choices: Readonly<Record<string, Readonly<Record<string, string>>>> = {
    status: STATUSES,
    attention: ANSWERS,
  };
  return Object.entries(FILTER_LABELS).flatMap(([name, label]) => {
    const value = filters[name as FilterName];
    return value === '' ? [] : `${label}: ${choices[name]?.[value] ?? value}`;
  });
}

interface OrderTableProps {
  readonly orders: readonly OrderDocument[];
  readonly hasTenants: boolean;
}

function OrderTable({ orders, hasTenants }: OrderTableProps) {
  return (
    <table class="list">
      <thead>
        <tr>
          <th>Order</th>
          <th class="number">Amount</th>
          <th>Status</th>
          <th>Customer</th>
          <th>Reference</th>
          {hasTenants && <th>Tenant</th>}
          <th>Created</th>
        </tr>
      </thead>
      <tbody>
        {orders.map((order) => (
          <tr key={order.orderId}>
            <td>
              <OrderLink orderId={order.orderId} />
            </td>
            <td class="number amount">{formatMoney(order.amount, order.currency)}</td>
            <td>
              <Status order={order} />
            </td>
            <td class="main">{order.userId !== null && <Verbatim>{order.userId}</Verbatim>}</td>
            <td data-label="Reference">
              {order.reference !== null && <Verbatim>{order.reference}</Verbatim>}
            </td>
            {hasTenants && (
              <td data-label="Tenant" translate={false}>
                {order.tenant}
              </td>
            )}
            <td>
              <Time at={order.createdAt} />
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** The start of an id is a timestamp, so its end tells orders apart. */
export function OrderLink({ orderId }: { readonly orderId: string }) {
  return (
    <a class="order-link" href={LINKS.order(orderId)} title={orderId}>
      <code translate={false}>ORD-…{orderId.slice(-8)}</code>
    </a>
  );
}

/** Fills a form whenever the values change. Its fields stay uncontrolled, so a refresh of the list keeps what is typed. */
function useFilledForm(values: Readonly<Record<string, string>>) {
  const form = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => {
    for (const [name, value] of Object.entries(values)) {
      const field = form.current?.elements.namedItem(name) as HTMLInputElement | null;
      if (field !== null && field.value !== value) field.value = value;
    }
  }, Object.values(values));
  return form;
}

/** The list shows local times, so a date means the reader's own day. The API explains what is wrong with any other text. */
function localTime(date: string, time: string): string {
  const moment = new Date(`${date}T${time}`);
  return Number.isNaN(moment.getTime()) ? date : moment.toISOString();
}
