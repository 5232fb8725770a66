/** A fraud check and two compensated steps, as a shop would list them in `ORDER_CHECKS` and `ORDER_STEPS`. */
import type { IncomingHttpHeaders } from 'node:http';
import { serveOnLoopback } from './local-server.ts';

export interface ShopCall {
  /** `fraud`, `points` or `label`. */
  readonly name: string;
  readonly isCompensation: boolean;
  readonly key: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: {
    readonly orderId: string;
    readonly stepKey?: string;
    readonly metadata?: Readonly<Record<string, string>>;
  };
}

export type Behavior =
  | 'works'
  | 'rejects'
  | 'waits'
  | 'waits with 200'
  | 'fails'
  | 'limits'
  | 'is not found'
  | 'loses its response'
  | 'is late';

/** An entry in the records of the shop's own check and steps. */
export interface StepLine {
  readonly kind: 'done' | 'rejected' | 'compensated' | 'voided';
  readonly name: string;
  readonly orderId: string;
}

export interface ShopServices {
  readonly env: Readonly<Record<'ORDER_CHECKS' | 'ORDER_STEPS', string>>;
  readonly lines: readonly StepLine[];
  readonly close: () => Promise<void>;
}

type Reply = readonly [status: number, body: object];

/** Longer than the hammer's step deadline, so that the call may come after its compensation. */
const LATE_MS = 7_000;

const problem = (status: number, slug: string, more?: object): Reply => [
  status,
  { type: `/problems/${slug}`, ...more },
];

export async function startShopServices(
  behaviorOf: (call: ShopCall) => Behavior,
  detailsOf: (call: ShopCall) => unknown = ({ key }) => ({ receipt: key }),
): Promise<ShopServices> {
  const lines: StepLine[] = [];
  const states = new Map<string, StepLine['kind']>();

  const { url, close } = await serveOnLoopback(
    ({ method, url: path = '', headers }, text, response) => {
      if (method !== 'POST') return void response.writeHead(405).end();
      const [, name = '', action] = path.split('/');
      const key = String(headers['idempotency-key']);
      const body = JSON.parse(text) as ShopCall['body'];
      const call = { name, isCompensation: action === 'compensations', key, headers, body };
      const behavior = behaviorOf(call);
      const respond = (): void => {
        const [status, reply] = replyTo(call, behavior);
        if (behavior === 'loses its response') response.destroy();
        else response.writeHead(status).end(JSON.stringify(reply));
      };
      if (behavior === 'is late') setTimeout(respond, LATE_MS).unref();
      else respond();
    },
  );
  const entry = (name: string): string => `${name}=${url.replace('//', '//shop:s3cret@')}/${name}`;
  const env = { ORDER_CHECKS: entry('fraud'), ORDER_STEPS: `${entry('points')},${entry('label')}` };
  return { env, lines, close };

  function replyTo(call: ShopCall, behavior: Behavior): Reply {
    if (behavior === 'fails') return problem(503, 'unavailable');
    if (behavior === 'limits') return problem(429, 'rate-limited');
    if (behavior === 'is not found') return problem(404, 'not-found');
    if (!call.isCompensation) return run(call, behavior);
    return behavior === 'rejects' ? problem(422, 'cannot-compensate') : compensate(call);
  }

  /** The check stores no result, so it may reject what it has passed. */
  function run(call: ShopCall, behavior: Behavior): Reply {
    const stepKey = call.key;
    const state = call.name === 'fraud' ? undefined : states.get(stepKey);
    if (state === 'voided' || state === 'compensated') return problem(409, 'step-voided');
    if (state === undefined && behavior === 'waits')
      return [202, { stepKey, status: 'pending', details: { state: 'in review' } }];
    if (state === undefined && behavior === 'waits with 200')
      return [200, { stepKey, status: 'pending_review' }];
    const result = state ?? write(call, stepKey, behavior === 'rejects' ? 'rejected' : 'done');
    return result === 'done'
      ? [201, { stepKey, details: detailsOf(call) }]
      : problem(422, 'order-rejected', { code: `no-${call.name}` });
  }

  function compensate(call: ShopCall): Reply {
    const { stepKey = '' } = call.body;
    const state = states.get(stepKey);
    if (state === 'compensated') return [200, { outcome: 'already-compensated' }];
    return [200, { outcome: write(call, stepKey, state === 'done' ? 'compensated' : 'voided') }];
  }

  function write(
    { name, body }: ShopCall,
    stepKey: string,
    kind: StepLine['kind'],
  ): StepLine['kind'] {
    states.set(stepKey, kind);
    lines.push({ orderId: body.orderId, name, kind });
    return kind;
  }
}
