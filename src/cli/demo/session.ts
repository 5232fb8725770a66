import { isDeepStrictEqual } from 'node:util';
import type { ServiceCall } from '../../platform/downstream/client.ts';
import { OrderSaga } from '../../client/index.ts';
import type { ApiResponse, Order } from '../../client/index.ts';
import { isFinal } from '../../saga/model/index.ts';
import { credentialOf } from '../deployment.ts';
import type { Caller } from '../deployment.ts';
import { countsInWords, countsOf } from '../evidence/counts.ts';
import type { Counts } from '../evidence/counts.ts';
import type { Evidence, RecordedCall } from '../evidence/evidence.ts';
import { investigate } from '../evidence/investigate.ts';
import { ledgerLines } from '../evidence/ledger-lines.ts';
import { callForJson } from '../service-json.ts';
import type { Terminal } from '../terminal.ts';
import { until } from './stack.ts';
import type { DemoStack } from './stack.ts';

/** The calls, output and assertions that the scenarios use. */
export interface DemoSession {
  readonly title: (text: string) => void;
  readonly say: (text: string) => void;
  /** @param prefer null for no `Prefer` header. With one, a duplicate request joins the open order. */
  readonly post: (body: object, key: string, prefer?: string | null) => Promise<ApiResponse>;
  /** Posts with the operator's token to an `/undo/` route, and otherwise with the tenant's. */
  readonly send: (path: string, body?: object) => Promise<ApiResponse>;
  /** Prints a result. If it is not the expected one, the demo continues and fails at the end. */
  readonly expect: (what: string, found: unknown, expected: unknown) => void;
  /** Prints an order's ledger entries, and compares them with the expected counts and with its other records. */
  readonly checkLedgers: (orderId: string, expected: Partial<Counts>) => Promise<Evidence>;
  readonly untilEnded: (orderId: string) => Promise<Order>;
  readonly untilStatus: (orderId: string, status: string) => Promise<void>;
  readonly faults: (service: 'payment' | 'inventory', faults: readonly object[]) => Promise<void>;
  /** Releases the calls that a service holds. @returns how many there were. */
  readonly release: (service: 'payment' | 'inventory') => Promise<number>;
  /** The calls that both services got for an order, in order of arrival. */
  readonly calls: (orderId: string) => Promise<readonly RecordedCall[]>;
  readonly stack: DemoStack;
}

export interface Tally {
  readonly wrong: readonly string[];
  readonly total: Counts;
}

const SERVICES = ['payment', 'inventory'] as const;

const ZERO_COUNTS: Counts = {
  orders: 0,
  charges: 0,
  refunds: 0,
  reservations: 0,
  releases: 0,
  chargesBarred: 0,
  reservationsBarred: 0,
};

export function createSession(stack: DemoStack, { out, paint }: Terminal) {
  const { deployment } = stack;
  const shopOf = (caller: Caller): OrderSaga =>
    new OrderSaga({ url: deployment.api, token: credentialOf(deployment, caller).token });
  const [tenant, operator] = [shopOf('tenant'), shopOf('operator')];
  const wrong: string[] = [];
  const counted = new Map<string, Counts>();
  let titles = 0;

  const say = (text: string): void => out(`   ${text}`);
  const expect: DemoSession['expect'] = (what, found, expected) => {
    if (isDeepStrictEqual(found, expected)) {
      say(`${paint('green', '✓')} ${what}`);
      return;
    }
    const line = `${what}: found ${JSON.stringify(found)}, expected ${JSON.stringify(expected)}`;
    wrong.push(line);
    say(paint('red', `✗ ${line}`));
  };
  const read = (orderId: string): Promise<Order> => tenant.orders.get(orderId);

  const session: DemoSession = {
    stack,
    say,
    expect,
    title: (text) => {
      titles += 1;
      out('');
      out(paint('bold', `${titles}. ${text}`));
    },
    post: (body, key, prefer = 'wait=30') =>
      tenant.rawRequest('/orders', {
        method: 'POST',
        body,
        headers: { 'idempotency-key': key, ...(prefer !== null && { prefer }) },
      }),
    send: (path, body) =>
      (path.includes('/undo/') ? operator : tenant).rawRequest(path, { method: 'POST', body }),
    checkLedgers: async (orderId, expected) => {
      const { evidence, contradictions } = await investigate(deployment, orderId);
      for (const name of SERVICES) {
        for (const line of ledgerLines(evidence[name].ledger, name)) say(line);
      }
      const counts = countsOf(evidence);
      counted.set(orderId, counts);
      expect(countsInWords(counts), counts, { ...ZERO_COUNTS, orders: 1, ...expected });
      if (contradictions.length > 0) expect('no record contradicts another', contradictions, []);
      return evidence;
    },
    untilEnded: async (orderId) => {
      let order = await read(orderId);
      await until(`${orderId} has ended`, async () => {
        order = await read(orderId);
        return isFinal(order.status);
      });
      return order;
    },
    untilStatus: (orderId, status) =>
      until(`${orderId} is ${status}`, async () => (await read(orderId)).status === status),
    faults: async (service, faults) => {
      await callDemoService(service, { method: 'PUT', path: '/faults', body: faults });
    },
    release: async (service) => {
      const response = await callDemoService(service, {
        method: 'POST',
        path: '/faults/release',
        body: {},
      });
      return (response as { readonly released: number }).released;
    },
    calls: async (orderId) => {
      const request: ServiceCall = { method: 'GET', path: `/calls?orderId=${orderId}` };
      const seen = await Promise.all(SERVICES.map((name) => callDemoService(name, request)));
      return (seen.flat() as RecordedCall[]).sort((a, b) => Date.parse(a.at) - Date.parse(b.at));
    },
  };
  return { session, tally };

  async function callDemoService(
    name: 'payment' | 'inventory',
    request: ServiceCall,
  ): Promise<unknown> {
    const service = deployment.config[name];
    const json = await callForJson(service, request);
    if (json === undefined) throw new Error(`${service.url}${request.path} returned 404.`);
    return json;
  }

  /** The failed assertions, and the counts summed over all orders. */
  function tally(): Tally {
    const total: Record<Exclude<keyof Counts, 'holds'>, number> = { ...ZERO_COUNTS };
    for (const counts of counted.values()) {
      for (const name of Object.keys(total) as (keyof typeof total)[]) {
        total[name] += counts[name];
      }
    }
    return { wrong, total };
  }
}
