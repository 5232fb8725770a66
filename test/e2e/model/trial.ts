import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { RunningStack } from '../../support/stack.js';
import { retried } from '../../support/wire.js';
import { backupWithoutRows, restoreBackup, takeBackup } from './backups.js';
import type { Backup } from './backups.js';
import { operatorOf, reasonsOf } from './operator.js';
import type { Operator } from './operator.js';
import { runsOf } from './runs.js';
import type { Runs } from './runs.js';
import type { Services } from './services.js';
import { startSubject } from './subject.js';
import type { Kind, Start, Subject, View } from './subject.js';

/** A lost workflow task and an expired lease each take seconds, and a busy machine takes longer. */
const TIMEOUT_MS = 90_000;
const POLL_INTERVAL_MS = 300;

/** After the services have healed, the operator retries a stuck step once per this many reads. */
const POLLS_PER_RETRY = 10;

export interface Setting {
  readonly stack: RunningStack;
  readonly services: Services;
  /** False for a release whose refund routes take no `step`. */
  readonly namesRefundSteps: boolean;
}

/** One saga, and all that a sequence can do to it. */
export interface Trial {
  readonly subject: Subject;
  readonly operator: Operator;
  readonly runs: Runs;
  readonly backUp: () => Promise<Backup>;
  /**
   * Restores a backup, by default one from before the saga. Nothing can remember an action that is in neither Postgres
   * nor a history, so this does nothing while a history lacks one. @returns whether it restored.
   */
  readonly restore: (backup?: Backup) => Promise<boolean>;
  /** Polls the saga as the operator until the condition holds. */
  readonly watchUntil: (what: string, holds: Condition) => Promise<void>;
  /** How often the reconciler has checked the saga while the operator watched. */
  readonly checks: () => number;
}

type Condition = (view: View | undefined) => boolean | Promise<boolean>;

/**
 * Starts a saga, plays a sequence on it, heals the services, and checks how it ends.
 *
 * @throws Error with the broken invariant and all that happened to the saga.
 */
export async function runTrial(
  { stack, services, namesRefundSteps }: Setting,
  kind: Kind,
  start: Start,
  play: (trial: Trial) => Promise<void>,
): Promise<void> {
  const beforeStart = backupWithoutRows(new Date());
  const subject = await startSubject(stack, services, kind, start);
  const operator = operatorOf(subject, namesRefundSteps);
  const runs = runsOf(subject);
  let checks = 0;
  const trial: Trial = {
    subject,
    operator,
    runs,
    checks: () => checks,
    backUp: () => takeBackup(subject),
    async restore(backup = beforeStart) {
      if (!(await runs.haveRecorded(operator.acceptedReasons()))) return false;
      await restoreBackup(subject, backup);
      return true;
    },
    async watchUntil(what, holds) {
      const deadline = Date.now() + TIMEOUT_MS;
      while (!(await holds(await operator.look()))) {
        assert.ok(Date.now() < deadline, `Timed out waiting until ${what}.`);
        if (await makeCheckDue(subject)) checks += 1;
        await sleep(POLL_INTERVAL_MS);
      }
    },
  };
  try {
    await play(trial);
    await healAndFinish(trial);
    await checkEnd(trial);
  } catch (cause) {
    const open = `open workflows: ${(await runs.open()).join(', ') || 'none'}`;
    throw new Error([(cause as Error).message, ...subject.log, open].join('\n    '), { cause });
  } finally {
    services.forget(subject.orderId);
  }
}

/** The reconciler checks a stuck saga once a minute, so this skips that minute. @returns whether it had checked. */
async function makeCheckDue({ stack, type, id }: Subject): Promise<boolean> {
  const [table, key] = type === 'order' ? ['orders', 'order_id'] : ['order_refunds', 'refund_id'];
  const sql = `update ${table} set checked_at = null where ${key} = $1 and checked_at is not null`;
  return (await stack.ordersPool.query(sql, [id])).rowCount === 1;
}

export const hasEnded = (view: View | undefined): boolean =>
  ['confirmed', 'cancelled', 'succeeded', 'failed'].includes(view?.status ?? '');

/** The stuck steps, but only if the saga reports that it needs an operator. */
export const stuckSteps = (view: View | undefined): string[] =>
  view?.needsOperator
    ? view.steps.filter((one) => one.state === 'stuck').map((one) => one.name)
    : [];

async function healAndFinish({ subject, operator, runs, watchUntil }: Trial): Promise<void> {
  const { services, orderId, log } = subject;
  log.push('the services heal');
  await services.set(orderId, { refund: 'works', release: 'works' });
  await services.releaseHeldCalls();
  let polls = 0;
  await watchUntil('the saga and all its workflows have ended', async (view) => {
    if (stuckSteps(view).length > 0 && polls++ % POLLS_PER_RETRY === 0) {
      for (const step of stuckSteps(view)) await operator.request('retry', step);
    }
    return hasEnded(view) && (await runs.open()).length === 0;
  });
  await watchUntil('the audit trail has every accepted action', (view) => {
    const reasons = view?.steps.flatMap(reasonsOf) ?? [];
    return operator.acceptedReasons().every((why) => reasons.includes(why));
  });
}

async function checkEnd({ subject, operator }: Trial): Promise<void> {
  const view = await operator.look();
  const expected = subject.type === 'order' ? 'cancelled' : 'succeeded';
  assert.equal(view?.status, expected, `The ${subject.type} must end as ${expected}.`);
  for (const { step, balance } of subject.debts) {
    const { owed, returned } = await balance();
    const total = returned + operator.returnedByHand(step);
    assert.equal(total, owed, `Left short: ${step} owes ${owed}, and ${total} came back.`);
  }
  // An order's compensation that was paid by hand does not count as refunded.
  const [money] = subject.debts;
  const { state } = view.steps.find(({ name }) => name === money.step) ?? {};
  if (subject.type === 'order' && state !== 'done') return;
  const { json } = await retried(() => subject.stack.get(`/orders/${subject.orderId}`));
  const { owed } = await money.balance();
  assert.equal(json['amountRefunded'], owed, `amountRefunded must be ${owed}.`);
}
