import assert from 'node:assert/strict';
import type { Info } from '@temporalio/activity';
import { Client } from '@temporalio/client';
import { ApplicationFailure } from '@temporalio/common';
import { MockActivityEnvironment } from '@temporalio/testing';
import { DefaultLogger } from '@temporalio/worker';
import { createCommitCheck } from '../../src/money/mirror/commit-check.ts';
import { createPaymentMirror } from '../../src/money/mirror/payment-mirror.ts';
import { pendingSteps } from '../../src/saga/common/index.ts';
import type { SagaStart, StepRecord } from '../../src/saga/common/index.ts';
import { beforeCommitOf } from '../../src/money/before-commit.ts';
import { orderSaga } from '../../src/workflows/order-saga.ts';
import { startServer } from '../support/local-server.ts';
import { anInput, boundOrders, LIMITS, orderStore, SILENT } from '../support/orders.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';

/** The check takes the latest end of a step as the time. This one is ahead of any clock, so no test is too slow. */
const NOW_MS = Date.now() + 86_400_000;
const ago = (seconds: number): string => new Date(NOW_MS - seconds * 1_000).toISOString();

const refund = (amount: number, change = {}) => ({
  id: `re_${amount}`,
  refundKey: null,
  isCompensation: false,
  amount,
  status: 'succeeded',
  createdAt: ago(1),
  ...change,
});
const refunded = (...providerRefunds: object[]) => ({ providerRefunds });
const disputed = (status: string) => ({ dispute: { id: 'dp_1', status, amount: 1_000 } });

const QUICK = { startedAt: ago(4), endedAt: ago(3) };
const QUEUED = { startedAt: ago(600), endedAt: ago(1) };

interface Case {
  /** Default: one call, a minute ago. */
  readonly payment?: Partial<StepRecord>;
  readonly start?: Partial<SagaStart>;
  readonly isFirstRun?: boolean;
  readonly isFirstTask?: true;
  readonly saga?: string;
  readonly row?: 'lost' | 'cancelled';
  /** How the charge differs from an untouched one, or the status of a read that fails. Default: refunded in full. */
  readonly charge?: object | number;
  readonly activity?: Partial<Info>;
  /** Whether Postgres rejects each write of a payment. */
  readonly isUnstorable?: true;
}

describe('the check before an order’s commit', () => {
  let database: TestDatabase;

  before(async () => {
    database = await createDatabase('orders');
    await database.pool.query(`
      create table unstorable (order_id text);
      create function reject() returns trigger language plpgsql as $$ begin
        if new.order_id in (table unstorable) then raise 'permission denied'; end if;
        return new;
      end $$;
      create trigger reject before insert or update on order_payments for each row execute function reject()`);
  });
  after(() => database.drop());

  /** @returns `unread`, `commits`, `postponed`, or the cause of the cancel that it has requested. */
  async function check(given: Case): Promise<string> {
    const { charge = refunded(refund(1_000)), saga = 'placeOrder', isFirstRun = true } = given;
    const { pool } = database;
    const start = anInput();
    const { tenant, id, workflowId, plan } = start;
    const restoreRows = () => orderStore(pool).restore(start, start.record) as Promise<never>;
    if (given.row !== 'lost') await restoreRows();
    if (given.row === 'cancelled') await orderStore(pool).requestCancel(tenant, id);
    if (given.isUnstorable) await pool.query('insert into unstorable values ($1)', [id]);
    const reads: unknown[] = [];
    const { url, close } = await startServer((request, response) => {
      reads.push(request.url);
      const view = { version: 1, state: 'charged', amountCharged: 1_000, dispute: null };
      if (typeof charge === 'number') response.writeHead(charge).end();
      else response.end(JSON.stringify({ ...view, ...refunded(), ...charge }));
    });
    const ui = { namespace: 'default', temporalUiUrl: 'http://ui' };
    const mirror = createPaymentMirror(pool, LIMITS, ui, SILENT);
    const orders = { ...boundOrders(pool, new Client(), 'unused'), restoreRows };
    const beforeCommit = beforeCommitOf(
      createCommitCheck({ url, token: undefined }, orders, mirror, SILENT),
    );
    const paid = { attempts: 1, startedAt: ago(61), endedAt: ago(60), ...given.payment };
    const steps = pendingSteps(orderSaga, id, plan).map((step) => ({
      ...step,
      ...(step.name === 'payment' ? paid : { endedAt: ago(0) }),
    }));
    const context = { saga, tenant, id, workflowId, firstRunId: '' };
    const write = {
      ...context,
      steps,
      start: { ...start, ...given.start },
      isFirstTask: given.isFirstTask,
    };

    let isPostponed = false;
    try {
      const logger = new DefaultLogger('ERROR');
      const activity = new MockActivityEnvironment(given.activity, { logger });
      await activity.run(() => beforeCommit(write, isFirstRun));
    } catch (error) {
      assert.ok(error instanceof ApplicationFailure && !error.nonRetryable);
      const reason = given.isUnstorable ? 'permission denied' : '.* returned 503';
      assert.match(error.message, new RegExp(`cannot be read before the commit: ${reason}`));
      isPostponed = true;
    } finally {
      close();
    }
    const { cause } = (await mirror.store.read(id))!.order.cancelledBy;
    if (cause === undefined && isPostponed) return 'postponed';
    return cause ?? (reads.length > 0 ? 'commits' : 'unread');
  }

  const local = (seconds: number) =>
    ({ stepExecution: 'local', requestedAt: ago(seconds) }) as const;
  const retriedFor = (ms: number) => ({
    scheduledTimestampMs: 0,
    currentAttemptScheduledTimestampMs: ms,
  });

  const UNSTORED_AT_LAST: Case = {
    isUnstorable: true,
    activity: retriedFor(LIMITS.stepDeadlineMs),
  };

  const CASES: Record<string, Record<string, Case>> = {
    unread: {
      'a quick order': { payment: QUICK },
      'one recent call, after a long time in the queue': { payment: QUEUED },
      'local steps of a recent request': { payment: QUICK, start: local(4) },
      'a recent local call of an old request, in its first workflow task': {
        payment: QUEUED,
        start: local(600),
        isFirstTask: true,
      },
      'an older order with one recent call, within its deadline': {
        payment: { startedAt: ago(10), endedAt: ago(1) },
        start: { isLevel5: false },
      },
      'an order whose cancel is requested': { row: 'cancelled' },
      'the commit of a refund': { saga: 'refundOrder' },
    },
    'payment-refunded': {
      'a slow order': {},
      'a payment of five seconds ago': { payment: { startedAt: ago(5), endedAt: ago(5) } },
      'a quick run that is not the first': { payment: QUICK, isFirstRun: false },
      'a recent retry of an old call': { payment: { ...QUEUED, attempts: 2 } },
      'a payment that has waited': { payment: { ...QUEUED, waitingSince: ago(599) } },
      'an older order, whose deadline may have started over': {
        payment: QUEUED,
        start: { isLevel5: false },
      },
      'an old local call in the first workflow task': { start: local(61), isFirstTask: true },
      'quick local steps of an old request, after a lost workflow task': {
        payment: QUICK,
        start: local(60),
      },
      'quick local steps of an older order, which lacks the time of its request': {
        payment: QUICK,
        start: { stepExecution: 'local', requestedAt: undefined },
      },
      'an order whose row is lost': { row: 'lost' },
      'two refunds that add up': { charge: refunded(refund(400), refund(600)) },
      'a pending refund': { charge: refunded(refund(1_000, { status: 'pending' })) },
      'a lost run’s compensation': { charge: refunded(refund(1_000, { isCompensation: true })) },
      'a refund that cannot be stored': { isUnstorable: true },
      'a refund that cannot be stored for a step deadline': UNSTORED_AT_LAST,
    },
    'payment-disputed': {
      'an open dispute': { charge: disputed('needs_response') },
      'a lost dispute': { charge: disputed('lost') },
      'a dispute that cannot be stored': { ...UNSTORED_AT_LAST, charge: disputed('lost') },
    },
    commits: {
      'an untouched payment': { charge: {} },
      'a partial refund': { charge: refunded(refund(999)) },
      'a failed refund': { charge: refunded(refund(1_000, { status: 'failed' })) },
      'a lost run’s refund through the API': {
        charge: refunded(refund(1_000, { refundKey: 'k' })),
      },
      'an inquiry': { charge: disputed('warning_needs_response') },
      'a charge that the service does not know': { charge: 404 },
      'a partial refund that cannot be stored for a step deadline': {
        ...UNSTORED_AT_LAST,
        charge: refunded(refund(999)),
      },
      'reads that fail for a step deadline': {
        charge: 503,
        activity: retriedFor(LIMITS.stepDeadlineMs),
      },
    },
    postponed: {
      'a read that fails': { charge: 503, activity: retriedFor(LIMITS.stepDeadlineMs - 1) },
      'a partial refund that cannot be stored': {
        isUnstorable: true,
        charge: refunded(refund(999)),
      },
      'a late local attempt that fails': {
        charge: 503,
        activity: { ...retriedFor(LIMITS.stepDeadlineMs), isLocal: true },
      },
    },
  };

  for (const [expected, cases] of Object.entries(CASES)) {
    for (const [name, given] of Object.entries(cases)) {
      it(`${name} → ${expected}`, async () => {
        assert.equal(await check(given), expected);
      });
    }
  }
});
