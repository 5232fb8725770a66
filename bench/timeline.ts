/**
 * `npm run bench -- timeline`: breaks one order's latency down by the timestamps stored along its way.
 * All clocks are on one machine. It takes about 40 seconds.
 */
import { Agent } from 'node:http';
import { Client, Connection } from '@temporalio/client';
import { rowsOf } from './ledgers.ts';
import { anOrder, drive, post, WARM_UP } from './load.ts';
import { median } from './median.ts';
import { say, signal } from './session.ts';
import { startOurs } from './systems/ours.ts';
import type { Ours } from './systems/ours.ts';
import { withSystem } from './systems/system.ts';

const ORDERS = 300;

/** The milestones of an order, in sequence, with what has happened by each. */
const MILESTONES = [
  [
    'record',
    'request read, checked and fingerprinted; the idempotency record is about to be written',
  ],
  ['start', 'record and order are committed; Temporal has the start'],
  ['charge', 'first task picked up by the worker; the charge is about to be committed'],
  ['reserve', 'charge committed and returned; the reservation is about to be committed'],
  ['outcome', 'reservation committed and returned; order and response are about to be committed'],
  ['response', 'outcome committed and the API notified; the client has the response'],
  ['end', 'the workflow is closed; nobody waits for this'],
] as const;

interface Sent {
  readonly orderId: string;
  readonly sagaId: string;
  readonly sentAtMs: number;
  readonly respondedAtMs: number;
}

async function place(system: Ours, agent: Agent): Promise<Sent> {
  const now = (): number => performance.timeOrigin + performance.now();
  const sentAtMs = now();
  const { body } = await post(system, agent, anOrder());
  const respondedAtMs = now();
  return { ...(JSON.parse(body) as { orderId: string; sagaId: string }), sentAtMs, respondedAtMs };
}

async function timestampsIn(url: string, sql: string, ids: readonly string[]) {
  const rows = await rowsOf<{ id: string; at: number }>(url, sql, [ids]);
  return new Map(rows.map(({ id, at }) => [id, at]));
}

const milliseconds = (column: string): string =>
  `(extract(epoch from ${column}) * 1000)::float8 as at`;

async function workflowTimestamps(client: Client, workflowId: string) {
  const { events } = await client.workflow.getHandle(workflowId).fetchHistory();
  const at = (time: { seconds?: unknown; nanos?: number | null } | null | undefined): number =>
    Number(time?.seconds) * 1_000 + (time?.nanos ?? 0) / 1e6;
  return { start: at(events?.[0]?.eventTime), end: at(events?.at(-1)?.eventTime) };
}

await withSystem(
  (context) => startOurs(context),
  { say, signal },
  async (system) => {
    await drive(system, { ...WARM_UP, signal });
    const agent = new Agent({ keepAlive: true });
    const sent: Sent[] = [];
    for (let n = 0; n < ORDERS; n += 1) {
      signal.throwIfAborted();
      sent.push(await place(system, agent));
    }
    agent.destroy();

    const ids = sent.map(({ orderId }) => orderId);
    const of = (table: string, id: string, column: string): string =>
      `select ${id} as id, ${milliseconds(column)} from ${table} where ${id} = any($1)`;
    const [records, outcomes, charges, reservations] = await Promise.all([
      timestampsIn(system.ordersUrl, of('claims', 'resource_id', 'created_at'), ids),
      timestampsIn(system.ordersUrl, of('claims', 'resource_id', 'completed_at'), ids),
      timestampsIn(system.paymentUrl, of('charges', 'order_id', 'created_at'), ids),
      timestampsIn(system.inventoryUrl, of('reservations', 'order_id', 'created_at'), ids),
    ]);
    const connection = await Connection.connect({ address: system.temporalAddress });
    const client = new Client({ connection });
    const gaps: number[][] = MILESTONES.map(() => []);
    for (const { orderId, sagaId, sentAtMs, respondedAtMs } of sent) {
      const { start, end } = await workflowTimestamps(client, sagaId);
      const at = [
        sentAtMs,
        records.get(orderId) ?? NaN,
        start,
        charges.get(orderId) ?? NaN,
        reservations.get(orderId) ?? NaN,
        outcomes.get(orderId) ?? NaN,
        respondedAtMs,
        end,
      ];
      gaps.forEach((gap, index) => gap.push((at[index + 1] ?? NaN) - (at[index] ?? NaN)));
    }
    await connection.close();
    const total = median(sent.map(({ sentAtMs, respondedAtMs }) => respondedAtMs - sentAtMs));
    say(`medians of ${ORDERS} orders, one after another: ${total.toFixed(1)} ms to the response`);
    MILESTONES.forEach(([milestone, what], index) => {
      const gap = median(gaps[index] ?? []);
      say(`${gap.toFixed(1).padStart(6)} ms  ${milestone.padEnd(8)} ${what}`);
    });
  },
);
