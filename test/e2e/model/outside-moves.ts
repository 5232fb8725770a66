/** What happens to a saga's money and workers without the saga. Each move returns false if it cannot happen now. */
import { until } from '../../support/until.ts';
import type { Trial } from './trial.ts';

/** Support makes the refund in the provider's dashboard, and tells nobody. */
export const refundInDashboard = (trial: Trial, more?: object): Promise<boolean> =>
  betweenCalls(trial, (owed) => trial.subject.provider.refundInDashboard(owed, more));

export const openDispute = (trial: Trial): Promise<boolean> =>
  betweenCalls(trial, trial.subject.provider.dispute);

/** The bank ends a refund or a dispute. An operator pays at once, so this never falls between a resolve and its payment. */
export async function letBankDecide(
  { subject, operator }: Trial,
  isForCustomer: boolean,
): Promise<string | false> {
  // After `paidOutside`, only `audit` reports what becomes of a late call's refund.
  if ((await operator.isAboutToPay()) || (operator.hasPaidOutside() && !isForCustomer))
    return false;
  return subject.provider.decide(isForCustomer);
}

/** The resolve is in the history, but no workflow task has handled it. */
export async function resolveWithoutWorkers(
  trial: Trial,
  step: string,
  losesResolve: boolean,
): Promise<void> {
  await trial.workers.whileDown(async () => {
    const backup = await trial.backUp();
    if (!(await trial.operator.request('resolve', step))) return;
    await trial.operator.look();
    if (losesResolve) await trial.restore(backup);
    await trial.subject.services.set(trial.subject.orderId, { refund: 'works', release: 'works' });
  });
}

/** Returns the money in another way, if nobody has. Nothing can stop a call that is in flight by then, so none is. */
async function betweenCalls(
  { subject, operator }: Trial,
  act: (owed: number) => Promise<unknown>,
): Promise<boolean> {
  const {
    stack,
    services,
    provider,
    id,
    orderId,
    debts: [money],
  } = subject;
  if (operator.hasResolved() || !(await provider.read()).isUntouched) return false;
  await services.set(orderId, { refund: 'fails with 503' });
  await until(() => operator.haveCallsEnded(money));
  if (!(await provider.read()).isUntouched) return false;
  await act((await money.balance()).owed);
  const earlierLeases = `
    select from persistent_calls, jsonb_each(leases)
    where saga_id = $1 and (value -> 0)::numeric < $2 and (value -> 1)::numeric > extract(epoch from now())`;
  const actedAt = Date.now() / 1_000;
  await until(
    async () => (await stack.ordersPool.query(earlierLeases, [id, actedAt])).rowCount === 0,
  );
  return true;
}
