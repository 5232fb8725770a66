import { Type } from 'typebox';
import type { Service } from '../../platform/config/config.ts';
import { callService } from '../../platform/downstream/client.ts';
import type { ServiceCall } from '../../platform/downstream/client.ts';
import { unavailable } from '../../platform/http/app.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { Problem } from '../../platform/http/problem.ts';
import { PROTOCOL_PROBLEMS } from '../../platform/http/protocol-problems.ts';
import { NoQuery } from '../schemas/common.ts';
import type { RouteContext } from './context.ts';

/** A page that waits longer for a ledger looks broken. */
const CALL_TIMEOUT_MS = 5_000;

const OrderQuery = Type.Object({ orderId: Type.String() }, { additionalProperties: false });
const Faults = Type.Array(Type.Object({}), { maxItems: 1_000 });

const POLICY = { access: 'operator', limitBy: 'address', noStore: false } as const;

interface Fault {
  readonly operation: string;
}

interface FaultyService extends Service {
  /** The operations that the service's faults apply to. */
  readonly operations: readonly string[];
}

/**
 * Lets the console's playground read the services' ledgers and inject faults. These routes exist only with `FAULTS=on`.
 * No order depends on them.
 */
export function addConsoleServiceRoutes(app: HttpApp, { readOrder, config }: RouteContext): void {
  if (!config.faults) return;
  const both: readonly FaultyService[] = [
    { ...config.payment, operations: ['charge', 'capture', 'refund'] },
    { ...config.inventory, operations: ['reserve', 'release'] },
  ];

  app.get(
    '/desk/ledgers',
    {
      config: { ...POLICY, access: 'anyone', spansTenants: false },
      schema: { querystring: OrderQuery, hide: true },
    },
    async (request) => {
      const { input: order } = await readOrder(request, request.query.orderId);
      const path = `/ledger?orderId=${order.orderId}`;
      const [paid, reserved] = await Promise.all(both.map((service) => call(service, 'GET', path)));
      return { payment: paid, inventory: reserved };
    },
  );

  app.get(
    '/desk/faults',
    { config: POLICY, schema: { querystring: NoQuery, hide: true } },
    // Both services receive the whole list, but each uses up only the faults of its own operations.
    async () => {
      const lists = await Promise.all(
        both.map(async (service) => {
          const faults = (await call(service, 'GET', '/faults')) as readonly Fault[];
          return faults.filter(({ operation }) => service.operations.includes(operation));
        }),
      );
      return lists.flat();
    },
  );

  app.put(
    '/desk/faults',
    { config: POLICY, schema: { querystring: NoQuery, body: Faults, hide: true } },
    async ({ body }) => {
      await Promise.all(both.map((service) => call(service, 'PUT', '/faults', body)));
      return body;
    },
  );

  app.post(
    '/desk/faults/release',
    { config: POLICY, schema: { querystring: OrderQuery, hide: true } },
    async ({ query }) => {
      const path = `/faults/release?orderId=${encodeURIComponent(query.orderId)}`;
      await Promise.all(both.map((service) => call(service, 'POST', path)));
      return {};
    },
  );
}

async function call(
  service: Service,
  method: ServiceCall['method'],
  path: string,
  body?: unknown,
): Promise<unknown> {
  const signal = AbortSignal.timeout(CALL_TIMEOUT_MS);
  const { status, json } = await callService(service, { method, path, body }, signal).catch(
    (cause: unknown) => {
      throw unavailable('overloaded', cause);
    },
  );
  if (status === 400) throw new Problem(PROTOCOL_PROBLEMS['validation-failed']);
  if (status < 300 && json !== undefined) return json;
  throw unavailable('overloaded', `${service.url}${path} returned ${status}`);
}
