import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { RunningStack } from '../../support/stack.ts';
import { retried } from '../../support/wire.ts';
import { backupWithoutRows, restoreBackup, takeBackup } from './backups.ts';
import type { Backup } from './backups.ts';
import { operatorOf, reasonsOf } from './operator.ts';
import type { Operator } from './operator.ts';
import { runsOf } from './runs.ts';
import type { Runs } from './runs.ts';
import type { Services } from './services.ts';
import { startSubject } from './subject.ts';
import type { Debt, Kind, Start, Subject, View } from './subject.ts';
import type { Workers } from './workers.ts';

/** A lost workflow task and an expired lease each take seconds, and a busy machine takes longer. */
const TIMEOUT_MS = 90_000;
const POLL_INTERVAL_MS = 300;

/** After the services have healed, the operator retries a stuck step once per this many reads. */
const POLLS_PER_RETRY = 10;

export interface Setting {
  readonly stack: RunningStack;
  readonly services: Services;
  readonly workers: Workers;
}

/** One saga, and all that a sequence can do to it. */
export interface Trial {
  readonly subject: Subject;
  readonly operator: Operator;
  readonly runs: Runs;
  readonly workers: Workers;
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
  { stack, services, workers }: Setting,
  kind: Kind,
  start: Start,
  play: (trial: Trial) => Promise<void>,
): Promise<void> {
  const beforeStart = backupWithoutRows(new Date());
  const subject = await startSubject(stack, services, kind, start);
  const operator = operatorOf(subject, start.way);
  const runs = runsOf(subject);
  let checks = 0;
  const trial: Trial = {
    subject,
    operator,
    runs,
    workers,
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
    const open = await Promise.all((await runs.open()).map((one) => runs.stateOf(one)));
    throw new Error([(cause as Error).message, ...subject.log, ...open].join('\n    '), { cause });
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
  const { services, provider, debts, orderId, log } = subject;
  log.push('the services heal');
  await services.set(orderId, { refund: 'works', release: 'works' });
  await services.releaseHeldCalls();
  let polls = 0;
  await watchUntil('the saga and all its workflows have ended', async (view) => {
    if (stuckSteps(view).length > 0 && polls++ % POLLS_PER_RETRY === 0) {
      const { state, next } = view?.debt ?? {};
      for (const step of stuckSteps(view)) {
        if (step !== debts[0].step || next?.do === 'retry') await operator.request('retry', step);
        else if (state === 'stuck') await operator.request('resolve', step);
      }
    }
    if ((await provider.read()).isPending && !(await operator.isAboutToPay()))
      await provider.decide(true);
    return hasEnded(view) && (await runs.open()).length === 0;
  });
  await watchUntil('the audit trail has every accepted action', (view) => {
    const reasons = view?.steps.flatMap(reasonsOf) ?? [];
    return operator.acceptedReasons().every((why) => reasons.includes(why));
  });
}

/** The customer has what was owed, or the saga reports exactly what is missing. */
async function checkEnd({ subject, operator, watchUntil }: Trial): Promise<void> {
  const {
    type,
    stack,
    orderId,
    provider,
    debts: [money, stock],
  } = subject;
  await provider.decide(true);
  await operator.look();
  const missingOf = async ({ step, balance }: Debt): Promise<number> => {
    const { owed, returned } = await balance();
    return owed - returned - operator.returnedByHand(step);
  };
  const { hasComeBack, refunded, returned } = await provider.read();
  const missing = await missingOf(money);
  assert.ok(missing === 0 || hasComeBack, `Left short: ${missing} did not come back.`);
  // A lost dispute pays the customer, although the provider has rejected the refund.
  const isRefused = (view: View | undefined) =>
    view?.steps[0]?.state === 'refused' && returned > refunded;
  await watchUntil(
    `the ${type} reports a debt of ${missing}`,
    (view) =>
      (view?.reportedDebt === missing && (view.debt?.left ?? 0) === missing) || isRefused(view),
  );

  const view = await operator.look();
  if (type === 'order') assert.equal(view?.status, 'cancelled');
  // A refund that the provider rejects never gets to its restock.
  const isRestockSkipped = view?.steps[1]?.state === 'pending' && (hasComeBack || isRefused(view));
  if (stock && !isRestockSkipped) assert.equal(await missingOf(stock), 0, 'Stock has leaked.');

  // `paidOutside` counts even if the operator then finds that a call has paid.
  if (operator.hasPaidOutside() && refunded > 0) return;
  // An order's compensation that was paid by hand does not count as refunded.
  const expected = refunded + (type === 'refund' ? operator.returnedByHand(money.step) : 0);
  await watchUntil(`amountRefunded is ${expected}`, async () => {
    const { json } = await retried(() => stack.get(`/orders/${orderId}`));
    return json['amountRefunded'] === expected;
  });
}
