import { setTimeout as sleep } from 'node:timers/promises';
import type { Random } from '../../support/random.ts';
import type { Backup } from './backups.ts';
import type { Action } from './operator.ts';
import {
  letBankDecide,
  openDispute,
  refundInDashboard,
  resolveWithoutWorkers,
} from './outside-moves.ts';
import type { Workflow } from './runs.ts';
import type { Behavior } from './services.ts';
import { KINDS } from './subject.ts';
import { hasEnded, runTrial, stuckSteps } from './trial.ts';
import type { Setting, Trial } from './trial.ts';

/** A rejection makes a step stuck at once, so it leaves the most time for the other moves. */
const FAULTS: [Behavior, ...Behavior[]] = [
  'rejects',
  'rejects',
  'rejects',
  'fails with 503',
  'loses its response',
  'holds the call',
];

/** Part of the sequence: a move either races the product's reaction to the last one, or follows it. */
const PAUSES_MS = [0, 0, 30, 300, 1_500] as const;

/** Each move with its weight. */
const MOVES = {
  retry: 4,
  resolve: 3,
  'repeat a resolve': 2,
  'signal a retry': 1,
  'signal a resolve': 1,
  'change a service': 4,
  'release held calls': 1,
  reset: 4,
  terminate: 3,
  'back up': 2,
  'lose data': 4,
  'wait until stuck': 3,
  'stop the workers': 2,
  'refund in the dashboard': 0,
  dispute: 0,
  'let the bank decide': 0,
};
type Move = keyof typeof MOVES;

/** For the sagas whose money also moves at the provider. A bare signal does not read the payment, so their operator uses the API. */
const MOVES_WITH_PROVIDER = {
  ...MOVES,
  'signal a resolve': 0,
  'refund in the dashboard': 4,
  dispute: 4,
  'let the bank decide': 4,
};

const deckOf = (moves: typeof MOVES) =>
  Object.entries(moves).flatMap(([move, weight]) => Array<Move>(weight).fill(move as Move)) as [
    Move,
    ...Move[],
  ];

/** The same draws are made for each move, so the sequence does not depend on timing. */
const drawMove = (random: Random, deck: [Move, ...Move[]]) => ({
  move: random.pick(deck),
  position: random.next(),
  isFirstChoice: random.chance(0.6),
  coin: random.chance(0.5),
  behavior: random.pick([...FAULTS, 'works', 'works']),
  pauseMs: random.pick(PAUSES_MS),
});
type Draw = ReturnType<typeof drawMove>;

/** Plays a random sequence on a new saga. @param onMove gets each move that had something to act on. */
export function runRandomTrial(
  setting: Setting,
  random: Random,
  onMove: (move: string) => void,
): Promise<void> {
  const kind = random.pick(KINDS);
  const hasProvider = random.chance(0.6);
  const deck = deckOf(hasProvider ? MOVES_WITH_PROVIDER : MOVES);
  const start = {
    refund: random.pick(FAULTS),
    release: random.pick<Behavior>([...FAULTS, 'works']),
    hasSlowRefunds: random.chance(hasProvider ? 0.5 : 0),
    way: random.pick([undefined, 'paidOutside', 'dashboard'] as const),
  };
  const failsAtTheEnd = random.chance(hasProvider ? 0.6 : 0);
  // Nothing can remember an action if Postgres and the histories both lose it, so a saga loses only one of them.
  const loses = random.pick(['rows', 'rows', 'workflows']);
  const draws = Array.from({ length: random.between(6, 12) }, () => drawMove(random, deck));
  return runTrial(setting, kind, start, async (trial) => {
    const play = playerOf(trial, loses === 'rows');
    await untilStuck(trial);
    for (const draw of draws) {
      const played = await play(draw);
      if (played !== false) {
        trial.subject.log.push(`> ${played.join(' ')}, then ${draw.pauseMs} ms`);
        onMove(played[0]);
      }
      await sleep(draw.pauseMs);
      await trial.operator.look();
    }
    if (!failsAtTheEnd) return;
    await trial.operator.request('resolve', trial.subject.debts[0].step);
    await trial.subject.services.releaseHeldCalls();
    await trial.watchUntil(
      'the operator has acted',
      async () => !(await trial.operator.isAboutToPay()),
    );
    const decided = await letBankDecide(trial, false);
    if (decided === false) return;
    trial.subject.log.push(`> ${decided}`);
    onMove(decided);
  });
}

const untilStuck = ({ watchUntil }: Trial): Promise<void> =>
  watchUntil(
    'the saga is stuck, waits or has ended',
    (view) =>
      hasEnded(view) || stuckSteps(view).length > 0 || view?.steps[0]?.waitingSince !== undefined,
  );

/** A move's name and its details, or false if it had nothing to act on. */
type Played = false | [string, ...string[]];

function playerOf(trial: Trial, losesRows: boolean): (draw: Draw) => Promise<Played> {
  const { subject, operator, runs } = trial;
  const { services, orderId, debts } = subject;
  let backup: Backup | undefined;

  return async ({ move, position, isFirstChoice, coin, behavior }) => {
    const pick = <T>(from: readonly T[]): T | undefined => from[Math.floor(position * from.length)];
    const debt = pick(debts) ?? debts[0];
    const step = pick(stuckSteps(await operator.look())) ?? debt.step;
    const open = pick(await runs.open()) ?? 'original';
    const any: Workflow = isFirstChoice || !(await runs.exists('repair')) ? 'original' : 'repair';
    const signal = (action: Action): Promise<boolean> =>
      runs.signal(open, `${action}Undo`, { step, who: 'ada', why: operator.newReason(action) });

    switch (move) {
      case 'retry':
      case 'resolve':
        return (await operator.request(move, step, coin)) && [move];
      case 'repeat a resolve':
        return (await operator.repeatResolve()) && [move];
      case 'signal a retry':
        return (await signal('retry')) && [move, `of ${step} to the ${open}`];
      case 'signal a resolve':
        return (await signal('resolve')) && [move, `of ${step} to the ${open}`];
      case 'change a service':
        await services.set(orderId, { [debt.operation]: behavior });
        return [move, `so that the ${debt.operation} call ${behavior}`];
      case 'release held calls':
        await services.releaseHeldCalls();
        return [move];
      case 'reset': {
        const how = `the ${any} to ${position.toFixed(2)}, ${coin ? 'with' : 'without'} its signals`;
        return (await runs.reset(any, position, coin)) && [move, how];
      }
      case 'terminate':
        return (await runs.terminate(open)) && [move, `the ${open}`];
      case 'back up':
        if (losesRows) backup = await trial.backUp();
        return losesRows && [move];
      case 'lose data':
        if (!losesRows) return (await runs.delete(any)) && ['delete', `the ${any}`];
        return (await trial.restore(backup)) && [backup ? 'restore the backup' : 'lose the rows'];
      case 'stop the workers':
        if (!trial.workers.mayStop()) return false;
        await resolveWithoutWorkers(trial, step, losesRows);
        return [move];
      case 'refund in the dashboard': {
        const how = {
          notify: coin,
          ...(!isFirstChoice && { pendingReason: 'insufficient_funds' }),
        };
        if (!(await refundInDashboard(trial, how))) return false;
        await services.set(orderId, { refund: 'works' });
        return [move, JSON.stringify(how)];
      }
      case 'dispute':
        return (await openDispute(trial)) && [move];
      case 'let the bank decide': {
        const decided = await letBankDecide(trial, !isFirstChoice);
        return decided !== false && [decided];
      }
      case 'wait until stuck':
        await untilStuck(trial);
        return [move];
    }
  };
}
