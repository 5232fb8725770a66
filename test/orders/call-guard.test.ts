import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { ApplicationFailure } from '@temporalio/common';
import { MockActivityEnvironment } from '@temporalio/testing';
import { DefaultLogger } from '@temporalio/worker';
import type { Activities } from '../../src/activities/index.ts';
import type { PaymentView } from '../../src/domain/payment-contract.ts';
import { createCallGuard } from '../../src/money/operators/call-guard.ts';
import { readChangesOnce } from '../../src/money/mirror/change-feed.ts';
import type { ChangeFeed } from '../../src/money/mirror/change-feed.ts';
import { createPaymentMirror } from '../../src/money/mirror/payment-mirror.ts';
import type { PaymentMirror } from '../../src/money/mirror/payment-mirror.ts';
import { createHeldCallStore, stepOfCall } from '../../src/orders/store/held-calls.ts';
import type { MoneyCall } from '../../src/orders/store/held-calls.ts';
import { withGuardedCalls } from '../../src/money/activities.ts';
import { LIMITS, SILENT } from '../support/orders.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { reported } from '../support/reported-refund.ts';
import { insertOrder, insertRefund } from '../webhooks/support.ts';

const UI = { namespace: 'default', temporalUiUrl: undefined };
const BY = { who: 'ada', operator: 'ops', why: 'by hand' };
const OLD = /^CallHeld: .*over an hour old.*repeat any resolves/;

describe('the guard of the calls that return money of an order of ¥1,000', () => {
  let database: TestDatabase;
  let mirror: PaymentMirror;
  let version = 0;
  /** What a read of the payment shows. An error makes it fail. */
  let payment: Partial<PaymentView> | Error;
  let hasChanges: boolean;
  let serviceError: Error | undefined;

  const query = async (sql: string, ...values: unknown[]) =>
    (await database.pool.query(sql, values)).rows as Record<string, unknown>[];

  async function fresh({ id }: { id: string }) {
    if (payment instanceof Error) throw payment;
    const view = { state: 'charged', amountCharged: 1_000, providerRefunds: [], dispute: null };
    return mirror.add((await mirror.store.read(id))!, {
      ...view,
      ...payment,
      version: (version += 1),
    });
  }

  /** @returns "sent", or the type and the message of the failure. */
  async function attempt(call: MoneyCall, { nth = 2, hasWaited = false } = {}): Promise<string> {
    const send = () => (serviceError ? Promise.reject(serviceError) : Promise.resolve('sent'));
    const guard = createCallGuard(
      mirror.store,
      createHeldCallStore(database.pool, hasChanges),
      hasChanges ? { fresh } : undefined,
    );
    const guarded = withGuardedCalls(
      { refundAmount: send, refundPayment: send } as unknown as Activities,
      guard,
    );
    const activity = stepOfCall(call) === 'refund' ? guarded.refundAmount : guarded.refundPayment;
    const input = { orderId: call.orderId, key: `${call.sagaId}:refund` };
    const stepAttempt = { signal: new AbortController().signal, hasWaited };
    return new MockActivityEnvironment({ attempt: nth }, { logger: new DefaultLogger('ERROR') })
      .run(() => activity(input as never, stepAttempt as never))
      .then(String, (error: unknown) => {
        const { type, nonRetryable, message } = error as ApplicationFailure;
        return type ? `${type}${nonRetryable ? '' : ' for now'}: ${message}` : message;
      });
  }

  /** A refund of ¥300. */
  async function aRefund(
    step: object = { state: 'running' },
    columns: object = {},
  ): Promise<MoneyCall> {
    const orderId = await insertOrder(database.pool, 'demo');
    const steps = [{ name: 'refund', ...step }];
    const sagaId = await insertRefund(database.pool, 'demo', orderId, {
      status: 'processing',
      steps,
      ...columns,
    });
    return leased({ orderId, sagaId });
  }

  async function aCompensation(step: object = {}, ...others: object[]): Promise<MoneyCall> {
    const steps = [
      { name: 'payment', state: 'done', compensationState: 'running', ...step },
      ...others,
    ];
    const orderId = await insertOrder(database.pool, 'demo', {
      status: 'compensating',
      decision: 'undo',
      reason: 'out-of-stock',
      steps,
    });
    return leased({ orderId, sagaId: orderId });
  }

  async function leased(call: MoneyCall): Promise<MoneyCall> {
    await query(
      `insert into persistent_calls (saga, tenant, saga_id, step, is_in_doubt) values ('any', 'demo', $1, $2, false)`,
      call.sagaId,
      stepOfCall(call),
    );
    return call;
  }

  const failedAgo = ({ sagaId }: MoneyCall, time: string) =>
    query(
      `update persistent_calls set last_error = '503', last_attempt_at = now() - $2::interval where saga_id = $1`,
      sagaId,
      time,
    );

  const updatedAgo = (call: MoneyCall, time: string) =>
    query(
      stepOfCall(call) === 'refund'
        ? 'update order_refunds set updated_at = now() - $2::interval where refund_id = $1'
        : 'update orders set updated_at = now() - $2::interval where order_id = $1',
      call.sagaId,
      time,
    );

  const markStuck = (call: MoneyCall) =>
    query(
      stepOfCall(call) === 'refund'
        ? `update order_refunds set steps = jsonb_set(steps, '{0,state}', '"stuck"') where refund_id = $1`
        : `update orders set steps = jsonb_set(steps, '{0,compensationState}', '"stuck"') where order_id = $1`,
      call.sagaId,
    );

  /** Makes an attempt that fails, and lets the service recover. */
  async function fail(call: MoneyCall, error = new Error('503')): Promise<void> {
    serviceError = error;
    assert.match(await attempt(call), new RegExp(`${error.message}$`));
    serviceError = undefined;
  }

  async function passTwoHours(call: MoneyCall): Promise<void> {
    await query(
      `update persistent_calls set last_error = '503', last_attempt_at = last_attempt_at - interval '2 hours' where saga_id = $1`,
      call.sagaId,
    );
    await updatedAgo(call, '2 hours');
  }

  /** Changes parts of the call's `home_of_calls()`. test/e2e/restores.test.ts loads a real dump. */
  async function move({ sagaId }: MoneyCall, ...parts: ('table' | 'cluster' | 'version')[]) {
    for (const part of parts) {
      await query(
        'update persistent_calls set last_attempt_in[$2] = 1 where saga_id = $1 and last_attempt_in is not null',
        sagaId,
        ['table', 'cluster', 'version'].indexOf(part) + 1,
      );
    }
  }
  const loadDump = (call: MoneyCall) => move(call, 'table');

  async function runRestoreSql(): Promise<void> {
    const manual = await readFile(new URL('../../docs/backups.md', import.meta.url), 'utf8');
    await query(/update persistent_calls.*/.exec(manual)![0]);
  }

  const retriedAgo = (
    call: MoneyCall,
    time: string,
    operator: string | null = 'ops',
    isRebuilt = false,
  ) =>
    query(
      `insert into operator_actions (saga, tenant, saga_id, step, action, who, operator, why, at, is_signalled)
       values ('any', 'demo', $1, $2, 'retry', 'ada', $3, 'fixed', now() - $4::interval, $5)`,
      call.sagaId,
      stepOfCall(call),
      operator,
      time,
      isRebuilt,
    );

  async function minutesSinceAttempt({ sagaId }: MoneyCall): Promise<unknown> {
    const [row] = await query(
      'select round(extract(epoch from now() - last_attempt_at) / 60)::int as minutes from persistent_calls where saga_id = $1',
      sagaId,
    );
    return row!['minutes'];
  }

  before(async () => {
    database = await createDatabase('orders');
    mirror = createPaymentMirror(database.pool, LIMITS, UI, SILENT);
  });
  beforeEach(() => void ([payment, hasChanges, serviceError] = [{}, true, undefined]));
  after(() => database.drop());

  describe('against a duplicate', () => {
    it('sends nothing while the payment cannot be read', async () => {
      payment = new Error('503');

      assert.match(await attempt(await aRefund()), /^StepUnknown for now: Not sent yet.*503/);
    });

    it('reads the payment for the first attempt of a repair, however new the refund is', async () => {
      const call = await aRefund({}, { steps: null, undone_by: 'repair-1' });
      payment = { providerRefunds: [reported(300)] };

      assert.match(
        await attempt(call, { nth: 1 }),
        /^PossibleDuplicate: Not sent: someone has made/,
      );
    });

    for (const [what, made, isStopped] of [
      ['a pending refund of its amount', { status: 'pending' }, true],
      ['one of a higher amount', { amount: 301 }, true],
      ['one of a lower amount', { amount: 1 }, true],
      ['a failed one', { status: 'failed' }, false],
      ['another refund of ours', { refundKey: 'REF-other:refund' }, false],
      ['an old one that no read had shown', { createdAt: '2020-01-01T00:00:00.000Z' }, false],
    ] as const) {
      it(`${isStopped ? 'stops' : 'sends'} a refund on each attempt after ${what}`, async () => {
        const call = await aRefund();
        payment = { providerRefunds: [reported(300, made)] };

        for (const result of [await attempt(call), await attempt(call)])
          assert.match(result, isStopped ? /^PossibleDuplicate: / : /^sent$/);
      });
    }

    it('stops a refund that was requested while the clock was ahead', async () => {
      const call = await aRefund(undefined, { created_at: new Date(Date.now() + 3_600_000) });
      await readChangesOnce({ store: mirror.store } as ChangeFeed, AbortSignal.abort());

      payment = { providerRefunds: [reported(300)] };

      assert.match(await attempt(call), /^PossibleDuplicate: /);
    });

    it('sends a refund beside those that a retry has named, and no others', async () => {
      const retry = {
        action: 'retry',
        ...BY,
        at: new Date().toJSON(),
        terms: { inAdditionTo: ['re_1'] },
      };
      const call = await aRefund({ state: 'stuck', interventions: [retry] });
      const named = reported(300, { id: 're_1' });
      payment = { providerRefunds: [named] };
      assert.equal(await attempt(call), 'sent');

      payment = { providerRefunds: [named, reported(50, { id: 're_2' })] };

      assert.match(await attempt(call), /a refund of ¥50 .*\(re_2\)/);
    });
  });

  for (const [kind, aCall] of [
    ['a refund', () => aRefund()],
    ['a compensation', () => aCompensation()],
  ] as const) {
    for (const changes of [true, false]) {
      describe(`of ${kind}, ${changes ? 'with' : 'without'} the capability changes,`, () => {
        let call: MoneyCall;
        beforeEach(async () => void ([call, hasChanges] = [await aCall(), changes]));

        it('stops it while a resolve holds it, whatever a retry says', async () => {
          await createHeldCallStore(database.pool, changes).hold(database.pool, call, BY);
          const reads = await query('select from payment_reads where order_id = $1', call.orderId);
          assert.equal(reads.length, changes ? 1 : 0);
          await retriedAgo(call, '0');

          assert.match(await attempt(call), /^CallHeld: Not sent: an operator has resolved it/);
        });

        it('sends it however old it is, if it has never failed', async () => {
          await updatedAgo(call, '9 days');

          assert.equal(await attempt(call), 'sent');
        });

        it('sends it within an hour of its last attempt, and stores the time of a failure', async () => {
          await failedAgo(call, '59 minutes');
          await markStuck(call);
          await updatedAgo(call, '9 days');

          await fail(call);

          assert.equal(await minutesSinceAttempt(call), 0);
        });

        it('sends it after an outage of the workers that has made it stuck', async () => {
          await fail(call);
          await markStuck(call);
          await passTwoHours(call);

          assert.equal(await attempt(call), 'sent');
        });

        it('stops it two hours after a rejection', async () => {
          await fail(call, ApplicationFailure.nonRetryable('422', 'StepRejected'));
          await passTwoHours(call);

          assert.match(await attempt(call), OLD);
        });

        for (const [what, restore] of [
          ['a dump is loaded', loadDump],
          ['the restore’s SQL step', runRestoreSql],
        ] as const) {
          it(`stops it after ${what}, until a retry that is not from the backup`, async () => {
            await fail(call);
            await retriedAgo(call, '0');
            await restore(call);
            await retriedAgo(call, '1 minute', 'ops', true);
            assert.match(await attempt(call), OLD);

            await retriedAgo(call, '0');

            assert.equal(await attempt(call), 'sent');
          });
        }

        it('stops it after a dump is loaded, even if it was not stuck', async () => {
          await fail(call);
          await loadDump(call);

          assert.match(await attempt(call), OLD);
        });

        it('stops it in a new cluster that has given the table the same OID, but not after pg_upgrade', async () => {
          await fail(call);
          await move(call, 'cluster');
          assert.match(await attempt(call), OLD);

          await move(call, 'version');

          assert.equal(await attempt(call), 'sent');
        });

        for (const time of ['61 minutes', '-61 minutes']) {
          it(`stops it if its last attempt was ${time} ago, which stays so`, async () => {
            await failedAgo(call, time);

            assert.match(await attempt(call), OLD);
            assert.equal(await minutesSinceAttempt(call), parseInt(time));
          });
        }

        it('releases it only after a retry through the API in the last hour', async () => {
          await failedAgo(call, '2 hours');
          await retriedAgo(call, '61 minutes');
          await retriedAgo(call, '0', null);
          assert.match(await attempt(call), OLD);

          await retriedAgo(call, '59 minutes');

          assert.equal(await attempt(call), 'sent');
        });
      });
    }
  }

  describe('after an old attempt', () => {
    async function old(call: MoneyCall): Promise<MoneyCall> {
      await failedAgo(call, '2 hours');
      return call;
    }

    it('lets the poll of a pending refund go on', async () => {
      const waiting = await old(
        await aRefund({ state: 'stuck', waitingSince: new Date().toJSON() }),
      );
      const polled = await old(await aRefund());

      assert.deepEqual(
        [await attempt(waiting), await attempt(polled, { hasWaited: true })],
        ['sent', 'sent'],
      );
    });

    it('lets a compensation go on only once nothing is left to refund', async () => {
      const call = await old(await aCompensation());
      payment = { providerRefunds: [reported(999)] };
      assert.match(await attempt(call), OLD);

      payment = { providerRefunds: [reported(999), reported(1, { status: 'pending' })] };

      assert.equal(await attempt(call), 'sent');
    });

    it('asks again later if the payment of a compensation cannot be read', async () => {
      const call = await old(await aCompensation());
      payment = new Error('503');

      assert.match(await attempt(call), /^CallHeld for now: .*over an hour old/);
      assert.equal(await minutesSinceAttempt(call), 120);
    });

    it('releases a hold on a card that nobody has captured, also without changes', async () => {
      const call = await old(await aCompensation({}, { name: 'capture', state: 'pending' }));
      hasChanges = false;

      assert.equal(await attempt(call), 'sent');
    });
  });

  it('counts a failed read as an attempt, so that a long outage needs no retry', async () => {
    const call = await aRefund({ state: 'stuck' });
    await failedAgo(call, '59 minutes');
    payment = new Error('503');

    await attempt(call);

    assert.equal(await minutesSinceAttempt(call), 0);
  });

  it('keeps a stored retry in the migration, unless the restore’s SQL step has run before it', async () => {
    const calls = [await aRefund(), await aRefund()];
    for (const call of calls) {
      await failedAgo(call, '2 hours');
      await retriedAgo(call, '1 minute', 'ops', true);
    }
    await query(
      `update persistent_calls set last_attempt_at = '-infinity' where saga_id = $1`,
      calls[1]!.sagaId,
    );
    const migration = new URL('../../migrations/orders/0037.do.restores.sql', import.meta.url);

    await query(/^update persistent_calls c.*/ms.exec(await readFile(migration, 'utf8'))![0]);

    assert.equal(await attempt(calls[0]!), 'sent');
    assert.match(await attempt(calls[1]!), OLD);
  });

  it('can tell a dump without any privilege', async () => {
    const role = `nobody_${process.pid}`;

    const results = await database.pool.query(
      `create role ${role}; grant usage on schema public to ${role}; set local role ${role}; select is_dump_of(home_of_calls())`,
    );

    assert.deepEqual([results].flat().at(-1)?.rows, [{ is_dump_of: false }]);
  });

  it('stores a retry, and tells a dump by its table, if the role may not call pg_control_system()', async () => {
    const call = await aRefund();
    const role = `limited_${process.pid}`;

    const results = await database.pool.query(`begin;
      revoke execute on function pg_control_system() from public;
      create role ${role}; grant pg_read_all_data, pg_write_all_data to ${role}; set local role ${role};
      insert into operator_actions (saga, tenant, saga_id, step, action, who, operator, why, at, is_signalled)
        values ('any', 'demo', '${call.sagaId}', 'refund', 'retry', 'ada', 'ops', 'fixed', now(), false);
      select is_dump_of(home) is true as "ofSameTable", is_dump_of(1::bigint || home[2:]) as "ofAnother"
        from (select last_attempt_in as home from persistent_calls where saga_id = '${call.sagaId}') noted;
      rollback`);

    assert.deepEqual([results].flat().at(-2)?.rows, [{ ofSameTable: false, ofAnother: true }]);
  });

  it('gets the time of a stored call from its saga in the migration', async () => {
    const calls = [await aRefund(), await aCompensation()];
    for (const call of calls) await updatedAgo(call, '3 hours');
    await query('alter table persistent_calls drop column last_attempt_at');
    await query('drop table held_resolves cascade');

    const migration = new URL('../../migrations/orders/0031.do.held-calls.sql', import.meta.url);
    await database.pool.query(await readFile(migration, 'utf8'));

    assert.deepEqual(await Promise.all(calls.map(minutesSinceAttempt)), [180, 180]);
  });
});
