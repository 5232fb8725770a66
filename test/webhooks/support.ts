import type { ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import type pg from 'pg';
import { Webhook } from 'standardwebhooks';
import { startServer } from '../support/local-server.ts';
import type { LocalServer } from '../support/local-server.ts';
import { anOrder } from '../support/orders.ts';

export interface Received {
  readonly headers: Record<string, string>;
  readonly body: string;
}

export interface Event {
  readonly type: string;
  readonly timestamp: string;
  readonly data: Readonly<Record<string, unknown>>;
}

export interface Receiver extends LocalServer {
  readonly received: readonly Received[];
}

/** @param count how many requests have arrived, including this one. */
export type Respond = (response: ServerResponse, count: number) => unknown;

export const withStatus =
  (status: number, headers: Record<string, string> = {}): Respond =>
  (response) =>
    response.writeHead(status, headers).end();

/** A webhook receiver on the loopback interface. */
export async function startReceiver(respond: Respond = withStatus(204)): Promise<Receiver> {
  const received: Received[] = [];
  const server = await startServer((request, response) => {
    void text(request).then((body) =>
      respond(response, received.push({ headers: request.headers as Received['headers'], body })),
    );
  });
  return { ...server, received };
}

/** @throws if the reference library rejects the signature. */
export const verify = (secret: string, { body, headers }: Received): Event =>
  new Webhook(secret).verify(body, headers) as Event;

/** Inserts an order's row, confirmed unless `columns` says otherwise. @returns its id. */
export async function insertOrder(
  pool: pg.Pool,
  tenant: string,
  columns: object = {},
): Promise<string> {
  const { orderId } = anOrder();
  await insert(pool, 'orders', {
    order_id: orderId,
    tenant,
    workflow_id: `order-${orderId.slice(4)}`,
    user_id: 'u1',
    amount_minor: 1_000,
    currency: 'JPY',
    items: [],
    payment_method: 'pm_ok',
    status: 'confirmed',
    decision: 'keep',
    ...columns,
  });
  return orderId;
}

/** Inserts a pending refund of 300, unless `columns` says otherwise. @returns its id. */
export async function insertRefund(
  pool: pg.Pool,
  tenant: string,
  orderId: string,
  columns: object = {},
): Promise<string> {
  const refundId = anOrder().orderId.replace('ORD', 'REF');
  await insert(pool, 'order_refunds', {
    refund_id: refundId,
    order_id: orderId,
    tenant,
    workflow_id: refundId,
    plan: ['refund'],
    amount_minor: 300,
    currency: 'JPY',
    restock: false,
    ...columns,
  });
  return refundId;
}

async function insert(pool: pg.Pool, table: string, row: object): Promise<void> {
  const names = Object.keys(row).join(', ');
  await pool.query(
    `insert into ${table} (${names}) select ${names} from jsonb_populate_record(null::${table}, $1)`,
    [row],
  );
}
