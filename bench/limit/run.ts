/** `npm run bench -- --limit`: orders against a service that limits calls. */
import { SALE_SETTINGS } from '../burst/layouts.ts';
import { say, signal } from '../session.ts';
import { joinStack, startOurs } from '../systems/ours.ts';
import { startDbos, startRestate } from '../systems/peers.ts';
import { withSystem } from '../systems/system.ts';
import type { SystemContext } from '../systems/system.ts';
import { limitedCustomer, lockedPayments, sharedAllowance } from './partial-limits.ts';
import { placeSome, sellOnOurs, sellOnPeer, timeOtherTenant, timeRefund } from './sale.ts';
import type { Sale } from './sale.ts';
import { startLimitedStep, startLimitedStripe } from './services.ts';
import type { LimitedService } from './services.ts';

type Scenario = (context: SystemContext) => Promise<void>;
type StartService = (context: SystemContext) => Promise<LimitedService>;

const SIZE = 120;
/** Such a sale lasts three deadlines. */
const SHORT_DEADLINE = { STEP_DEADLINE_MS: '20000' };
/** Placed without a limit, before the sale and right after it. */
const SAMPLE_SIZE = 40;
/** A peer's sale is stopped after this many ideal times. */
const PEER_PATIENCE = 3;

const stripeAt =
  (perSecond: number, isPerEndpoint = false): StartService =>
  (context) =>
    startLimitedStripe(context, { perSecond, isPerEndpoint });

const SCENARIOS = {
  ours: ours(stripeAt(4), SIZE, SHORT_DEADLINE),
  'per-endpoint': ours(stripeAt(2, true), SIZE, SHORT_DEADLINE),
  'two-workers': ours(stripeAt(4), SIZE, { ...SHORT_DEADLINE, SPLIT_ROLES: 'on' }),
  'own-service': ours((context) => startLimitedStep(context, 2), 80, SHORT_DEADLINE),
  'limited-customer': limitedCustomer,
  'shared-allowance': sharedAllowance,
  'locked-payments': lockedPayments,
  'real-size': ours(stripeAt(25), 1_500, {}),
  dbos: peer(startDbos, true),
  restate: peer(startRestate, true),
  'dbos-untold': peer(startDbos, false),
  'restate-untold': peer(startRestate, false),
} satisfies Record<string, Scenario>;

export type LimitScenario = keyof typeof SCENARIOS;

/** @param only comma-separated names. @throws Error for an unknown one. */
export function chooseScenarios(only: string | undefined): LimitScenario[] {
  const known = Object.keys(SCENARIOS);
  const names = only?.split(',') ?? known;
  if (names.every((name): name is LimitScenario => known.includes(name))) return names;
  throw new Error(`With --limit, --only takes ${known.join(', ')}.`);
}

export async function runLimits(names: readonly LimitScenario[]): Promise<void> {
  for (const name of names) {
    say(name);
    await withSystem(SCENARIOS[name], { say, signal }, () => Promise.resolve());
  }
}

function ours(
  startService: StartService,
  size: number,
  settings: Readonly<Record<string, string>>,
): Scenario {
  return async (context) => {
    const service = await startService(context);
    const stack = await startOurs(context, { ...SALE_SETTINGS, ...service.env, ...settings });
    if (settings['SPLIT_ROLES'] === 'on') await joinStack(context, stack, 'worker');
    const { orderId } = await placeSome(stack, SAMPLE_SIZE);
    const before = await placeSome(stack, SAMPLE_SIZE);
    const idealSeconds = size / service.ordersPerSecond;
    const share = (seconds: number): string => (seconds / idealSeconds).toFixed(2);
    service.setLimited(true);
    const sale = await sellOnOurs(stack, size, async () => {
      const [refund, order] = await Promise.all([
        timeRefund(stack, orderId),
        timeOtherTenant(stack),
      ]);
      say(`  a refund ÷ ideal: ${share(refund)}; another tenant's order ÷ ideal: ${share(order)}`);
    });
    report(sale, size, service);
    service.setLimited(false);
    const after = await placeSome(stack, SAMPLE_SIZE);
    say(
      `  ${SAMPLE_SIZE} orders before the limit: ${before.seconds.toFixed(1)} s; right after it: ${after.seconds.toFixed(1)} s`,
    );
  };
}

function peer(start: typeof startDbos, isTold: boolean): Scenario {
  return async (context) => {
    const service = await stripeAt(4)(context);
    const { env: paymentEnv, ordersPerSecond } = service;
    const system = await start(context, {
      paymentEnv,
      ordersPerSecond: isTold ? ordersPerSecond : undefined,
    });
    await placeSome(system, 1);
    service.setLimited(true);
    report(await sellOnPeer(system, SIZE, (PEER_PATIENCE * SIZE) / ordersPerSecond), SIZE, service);
  };
}

function report(sale: Sale, size: number, service: LimitedService): void {
  const idealSeconds = size / service.ordersPerSecond;
  say(
    `  ${size} at once: ${sale.confirmed} confirmed, ${sale.chargedAndCancelled} charged and then refunded`,
  );
  say(
    `  ended after ${sale.seconds.toFixed(1)} s; ideal ${idealSeconds.toFixed(0)} s; time ÷ ideal: ${(sale.seconds / idealSeconds).toFixed(2)}`,
  );
  say(`  429s per order: ${(service.limitedCalls() / size).toFixed(2)}`);
}
