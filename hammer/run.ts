import { createHash, randomBytes } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { once, setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client, Connection } from '@temporalio/client';
import { DefaultLogger, makeTelemetryFilterString, Runtime } from '@temporalio/worker';
import { Command, InvalidArgumentError, Option } from 'commander';
import { runAudit, runExplain, untilMirrored } from './audit.ts';
import { check } from './checks/check.ts';
import { countActions, countChanges, missingInRun } from './checks/coverage.ts';
import type { Violation } from './checks/violation.ts';
import { stopWithWrappers } from '../test/support/cleanup.ts';
import { createClients } from './clients.ts';
import type { Clients } from './clients.ts';
import { collectFinalState } from './collect.ts';
import { createCoverageWatch } from './coverage-watch.ts';
import { AS_WORKER, createFaultControl } from '../test/support/downstream.ts';
import { keepEvidence } from './evidence.ts';
import { createNemesis } from './faults/nemesis.ts';
import { createReviews } from './faults/reviews.ts';
import type { Reviews } from './faults/reviews.ts';
import { shopStepFaults } from './faults/shop-steps.ts';
import { closeAll } from './faults/workflows.ts';
import { ask } from '../test/support/send.ts';
import { openJournal } from './journal.ts';
import type { Recorder } from './journal.ts';
import { createOperator } from './operator.ts';
import { runUntilCovered } from './overtime.ts';
import { planOrders, SKUS } from './plan.ts';
import { SETTINGS, startProduct } from './product.ts';
import type { Product } from './product.ts';
import { openReceiver } from './receiver.ts';
import { heal, recover, recoverRefunds, replayAll } from './recovery.ts';
import { replayFailures } from '../test/support/replay-server.ts';
import { startShopServices } from '../test/support/shop-services.ts';
import { startStripe } from './stripe.ts';
import { tryUntil } from '../test/support/until.ts';

interface Options {
  readonly seed: string;
  readonly minutes: number;
  readonly orders?: number;
  readonly rate?: number;
  readonly provider: 'demo' | 'stripe';
  readonly shopSteps?: true;
  readonly faults: string;
  readonly product: string;
  readonly report?: string;
  readonly evidence: string;
}

/** About 300 keys per minute, which two cores can handle along with the faults. */
const FULL_RATE = 5;

/** How long a run goes on for its coverage, after every fault has had its turn. */
const MAX_OVERTIME_MINUTES = 20;

/**
 * `npm run hammer -- --seed S --minutes M`: injects faults under a load of orders, heals them, and
 * checks against the responses and ledgers that every order happened once or not at all.
 *
 * A seed repeats the plan (orders, faults, their order and pauses). It does not repeat the
 * interleaving, because the processes are real.
 *
 * Exit codes: 0 all invariants held; 1 one was broken; 2 it could not run; 3 too little coverage.
 */
const values = new Command('npm run hammer --')
  .description('Injects faults under a load of orders, then checks the responses and the ledgers.')
  .option('--seed <text>', 'repeats the plan of an earlier run', randomBytes(4).toString('hex'))
  .option('--minutes <number>', 'how long faults are injected, at least', positive, 1)
  .option(
    '--orders <number>',
    "the services' faults continue until this many orders were sent",
    positive,
  )
  .option(
    '--rate <number>',
    `orders per second, even if they pile up. Without it, the run sends up to ${FULL_RATE}, and goes on for up to ${MAX_OVERTIME_MINUTES} minutes if it lacks coverage`,
    positive,
  )
  .addOption(
    new Option('--provider <name>', 'the demo payment service, or the adapter on a fake of Stripe')
      .choices(['demo', 'stripe'])
      .default('demo'),
  )
  .option('--shop-steps', 'adds a check and two steps to each order, with faults of their own')
  .option('--faults <pattern>', 'only the faults whose names match; such a run is never valid', '')
  .option('--product <folder>', 'the checkout to test', join(import.meta.dirname, '..'))
  .option('--report <file>', 'where the verdict is written, as JSON')
  .option(
    '--evidence <folder>',
    'where journal, logs and histories are kept after a failure',
    '.hammer',
  )
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
  .parse()
  .opts<Options>();
const {
  seed,
  minutes,
  orders: leastOrders = 0,
  rate: ordersPerSecond = FULL_RATE,
  provider,
} = values;
const holdsBack = values.rate === undefined;
const hasAllFaults = values.faults === '';
const overtimeMinutes = holdsBack && hasAllFaults ? MAX_OVERTIME_MINUTES : 0;

/** What a slow machine places per second. It too must sell out the scarce SKU. */
const HELD_BACK_RATE = 2;

/** The progress names this many of the missing cases. */
const MISSING_SHOWN = 6;

/** Load before the first fault, so that the pools are open and the code is warm. */
const WARM_UP_MS = 4_000;

/** The longest pause between the faults of a lane. It is short if all must fit into a minute. */
const MAX_PAUSE_MS = minutes >= 5 ? 6_000 : 300;

/** Extra planned orders, because a slow machine needs longer to run every fault once. */
const SPARE_MINUTES = 9;

const begun = performance.now();
const say = (line: string): void => {
  const seconds = ((performance.now() - begun) / 1_000).toFixed(0).padStart(4);
  process.stdout.write(`${seconds} s  ${line}\n`);
};
const interrupted = new AbortController();
setMaxListeners(0, interrupted.signal);
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => interrupted.abort());
stopWithWrappers();

// The SDK warns about every replayed history that ends in the middle of a call.
Runtime.install({
  logger: new DefaultLogger('ERROR'),
  telemetryOptions: {
    logging: { filter: makeTelemetryFilterString({ core: 'ERROR', other: 'ERROR' }) },
  },
});

process.exitCode = await hammer().catch((error: unknown) => {
  say(error instanceof Error ? (error.stack ?? error.message) : String(error));
  return 2;
});
process.exit();

function positive(value: string): number {
  if (Number(value) > 0) return Number(value);
  throw new InvalidArgumentError('It must be a number above 0.');
}

async function hammer(): Promise<number> {
  say(
    `seed ${seed}, ${provider}, ${minutes} min of faults; starting the product in ${values.product}`,
  );
  const stripe = provider === 'stripe' ? await startStripe(seed) : undefined;
  const faults = shopStepFaults(seed, (orderId) =>
    recorder.record({ type: 'shop-outage', orderId }),
  );
  const reviews = createReviews(seed, faults);
  const services = values.shopSteps && (await startShopServices(reviews.behaviorOf));
  const shop = services && { ...services, disputed: reviews.disputed };
  const product = await startProduct(values.product, { stripe, shop }, say, interrupted.signal);
  const folder = await mkdtemp(join(tmpdir(), 'order-saga-journal-'));
  const recorder = openJournal(join(folder, 'journal.ndjson'));
  const connection = Connection.lazy({ address: product.temporalAddress });
  try {
    const temporal = new Client({ connection });
    const result = await run(product, recorder, temporal, reviews);
    await recorder.close();
    return await report(result, product, recorder, temporal, join(folder, 'journal.ndjson'));
  } finally {
    await connection.close();
    await product.stop();
    await stripe?.close();
    await shop?.close();
    await rm(folder, { recursive: true, force: true });
  }
}

interface Result {
  readonly violations: readonly Violation[];
  readonly missing: readonly string[];
  readonly counts: Readonly<Record<string, number>>;
}

async function run(
  product: Product,
  recorder: Recorder,
  temporal: Client,
  reviews: Reviews,
): Promise<Result> {
  const attentionAfterMs = Number(SETTINGS.ATTENTION_AFTER_SECONDS) * 1_000;
  const stepDeadlineMs = Number(SETTINGS.STEP_DEADLINE_MS);
  recorder.record({
    type: 'plan',
    seed,
    minutes,
    attentionAfterMs,
    stepDeadlineMs,
    nowMs: Date.now(),
  });
  // Plan spare orders, because the faults can overrun and must not hit an idle product.
  const plannedMinutes = minutes + SPARE_MINUTES + overtimeMinutes;
  const count = Math.ceil(plannedMinutes * 60 * ordersPerSecond + leastOrders);
  const plan = planOrders(seed, count, ordersPerSecond, product.stripe !== undefined);
  const clients = createClients(product, recorder, plan, seed);
  const receiver = await openReceiver(product, recorder, seed);
  const payment = createFaultControl(product.payment);
  const inventory = createFaultControl(product.inventory);
  const context = { product, payment, inventory, temporal, clients };
  const nemesis = createNemesis(
    seed,
    context,
    recorder,
    MAX_PAUSE_MS,
    new RegExp(values.faults),
    say,
  );
  const operator = createOperator(product, clients, recorder, seed);
  const coverage = createCoverageWatch(context, recorder.entries, operator);
  const expectedRate = holdsBack ? HELD_BACK_RATE : ordersPerSecond;
  await stockUp(product, Math.max(leastOrders, minutes * 60 * expectedRate));
  product.stripe?.sendEventsTo(product.apis, clients.sendRecorded);
  reviews.start({ product, clients, recorder });

  const phase = (name: string, detail: string): void => {
    recorder.record({ type: 'phase', name });
    say(`${name}: ${detail}`);
  };
  const ordering = new AbortController();
  const progress = setInterval(() => {
    say(progressOf(clients, nemesis.count()));
    if (overtimeMinutes > 0 && !ordering.signal.aborted) say(gapsOf(coverage.missing()));
  }, 10_000);
  const watching = new AbortController();
  const watched = operator.watch(watching.signal);
  try {
    phase('warm-up', `${holdsBack ? 'up to ' : ''}${ordersPerSecond} orders per second, no faults`);
    const played = clients.play(ordering.signal, holdsBack);
    const forecast = overtimeMinutes > 0 && coverage.watch(ordering.signal);
    await sleep(WARM_UP_MS);
    phase('faults', 'all faults, several at a time');
    const injecting = new AbortController();
    const loading = new AbortController();
    interrupted.signal.addEventListener('abort', () =>
      [injecting, loading].forEach((one) => one.abort()),
    );
    const hasEnough = (): boolean => clients.placed() >= leastOrders;
    setTimeout(() => {
      injecting.abort();
      void tryUntil(hasEnough, Infinity, 500).then(() => loading.abort());
    }, minutes * 60_000);
    product.stripe?.startFaults(clients.ended);
    const inject = async (): Promise<void> => {
      await nemesis.run(injecting.signal, loading.signal);
      if (overtimeMinutes === 0) return;
      phase('overtime', `until no case is missing, for at most ${overtimeMinutes} min`);
      const endMs = performance.now() + overtimeMinutes * 60_000;
      const isTimeUp = (): boolean => interrupted.signal.aborted || performance.now() > endMs;
      await runUntilCovered(nemesis, coverage, isTimeUp);
    };
    await Promise.race([inject(), once(interrupted.signal, 'abort')]);
    ordering.abort();
    await Promise.all([played, forecast]);
    interrupted.signal.throwIfAborted();

    phase('healing', 'all faults are removed');
    receiver.heal();
    operator.heal();
    await heal(product, payment, inventory);
    await reviews.heal();
    phase('recovery', 'the clients stop, and orders must end on their own');
    await clients.stop();
    await recover(product, recorder, clients);
    await recoverRefunds(product, recorder, clients);
    phase('replay', 'every key is sent again');
    await replayAll(clients);
    await receiver.untilDelivered(clients);
    await untilMirrored(product, clients, receiver);
    await closeAll(temporal, recorder, say);
  } finally {
    clearInterval(progress);
    ordering.abort();
    watching.abort();
    await watched;
    await receiver.close();
  }
  phase('check', 'orders, refunds, ledgers, stock');
  await payment.calls();
  await inventory.calls();
  await collectFinalState(product, clients, recorder);
  phase('audit', 'order-saga explain and audit must agree with the checker');
  await runExplain(product, recorder);
  await runAudit(product, clients, recorder, new Date(performance.timeOrigin));
  phase('histories', 'every workflow run is replayed');
  const bundle = join(values.product, 'dist/workflow-bundle.js');
  const replayed = new Set<string>();
  for (const failure of await replayFailures(temporal, bundle, replayed)) {
    recorder.record({ type: 'unreplayable', ...failure });
  }
  const changes = {
    ...countActions(recorder.entries),
    ...(product.stripe && countChanges(recorder.entries)),
  };
  for (const [what, count] of Object.entries(changes)) say(`  ${count} ${what}`);
  const calls = [...payment.seen(), ...inventory.seen()];
  return {
    violations: check(recorder.entries),
    missing: missingInRun({
      journal: recorder.entries,
      orders: clients.orders,
      calls,
      workflowTypes: replayed,
      stripe: product.stripe,
    }),
    counts: {
      keys: clients.placed(),
      refundKeys: [...clients.refunds.keys.values()].flat().length,
      webhooks: recorder.entries.filter(({ type }) => type === 'webhook').length,
      requests: recorder.entries.filter(({ type }) => type === 'invoke').length,
      faults: nemesis.count(),
    },
  };
}

/** Stocks enough of the scarce SKU for about two thirds of its orders. */
async function stockUp(product: Product, orders: number): Promise<void> {
  const onHand = Math.ceil(orders * 0.07 * 1.3);
  const url = `${product.inventory}/stock/${SKUS.scarce}`;
  const stock = await ask(url, {
    method: 'PUT',
    headers: AS_WORKER,
    body: JSON.stringify({ onHand }),
  });
  if (stock === undefined) throw new Error('the stock could not be set');
}

function progressOf(clients: Clients, faults: number): string {
  const started = clients.orders.filter((order) => order.begun);
  const confirmed = started.filter(({ final }) => final?.status === 201).length;
  const ended = started.filter(({ final }) => final !== undefined).length;
  const open = started.length - ended;
  return `${started.length} orders: ${confirmed} confirmed, ${ended - confirmed} declined or compensated, ${open} open; ${faults} faults`;
}

function gapsOf(missing: readonly string[]): string {
  if (missing.length === 0) return '  no case is missing';
  const more = missing.length > MISSING_SHOWN ? '; …' : '';
  return `  ${missing.length} missing: ${missing.slice(-MISSING_SHOWN).join('; ')}${more}`;
}

async function report(
  { violations, missing, counts }: Result,
  product: Product,
  recorder: Recorder,
  temporal: Client,
  journalFile: string,
): Promise<number> {
  const digest = createHash('sha256').update(JSON.stringify(violations)).digest('hex').slice(0, 6);
  const evidence = resolve(values.evidence, `seed-${seed}-${digest}`);
  const shown = violations.slice(0, 20);
  for (const { invariant, what, orderIds } of shown) {
    say(`BROKEN ${invariant}: ${what}  [${orderIds.slice(0, 3).join(', ')}]`);
  }
  if (violations.length > shown.length) say(`… and ${violations.length - shown.length} more`);
  if (hasAllFaults) for (const what of missing) say(`NOT SEEN: ${what}`);
  if (violations.length > 0 || missing.length > 0) {
    await keepEvidence(evidence, journalFile, recorder.entries, violations, product, temporal);
    say(`evidence: ${evidence}`);
    const given = process.argv.slice(2).join(' ');
    say(
      `to repeat the plan: npm run hammer -- ${given.includes('--seed') ? '' : `--seed ${seed} `}${given}`,
    );
  }
  if (values.report !== undefined) {
    const broken = [...new Set(violations.map(({ invariant }) => invariant))];
    await writeFile(
      values.report,
      JSON.stringify({ seed, minutes, ...counts, violations: violations.length, broken, missing }),
    );
  }
  const { keys = 0, refundKeys = 0, webhooks = 0, requests = 0, faults = 0 } = counts;
  const verdict =
    violations.length > 0
      ? 'BROKEN'
      : missing.length > 0
        ? 'INVALID (too little coverage)'
        : 'held';
  say(
    `hammer: seed ${seed}: ${keys} keys, ${refundKeys} refund keys, ${webhooks} webhooks, ${requests} requests, ${faults} faults, ${violations.length} violations: ${verdict}`,
  );
  return violations.length > 0 ? 1 : missing.length > 0 ? 3 : 0;
}
