/** Tells the operator of a resolve or a withdrawal how it stands, as the console does. */
import { instructionFor, resolvesOf } from '../../client/instructions.ts';
import type { OrderFacts } from '../../client/instructions.ts';
import { pause } from '../../client/timing.ts';
import { WAIT } from '../../domain/money-words/debt-words.ts';
import type { OrderDocument, StepDocument } from '../../orders/documents.ts';
import { plain } from '../terminal.ts';
import { factsOf, unlessFailed } from './reads.ts';
import type { Api, Resolve } from './shop.ts';

/** A worker takes up a resolve at once, unless a call is in flight. */
const PATIENCE_MS = 3_000;

const POLL_MS = 250;

const UNREAD = 'Wait: the order could not be read, so it is not known what to do.';

export interface Told {
  readonly words: string;
  /** Whether a worker is about to change it. */
  readonly isWaiting: boolean;
}

const WAITING: Told = { words: WAIT, isWaiting: true };

/**
 * @param refundId undefined for the order's payment.
 * @param isResolver whether the debt's resolve is this command's.
 */
export function toldOfDebt(
  order: OrderDocument,
  refundId: string | undefined,
  isResolver = false,
): Told {
  const debt = order.debts?.find((one) => one.refundId === refundId);
  if (debt === undefined) return WAITING;
  const { next } = debt;
  const reader =
    isResolver && next.do === 'taken-on' ? ({ ...next, hasResolved: true } as const) : undefined;
  return {
    words: instructionFor(debt, order, reader),
    isWaiting: next.do === 'wait' && (next.because === 'call' || next.because === 'read'),
  };
}

/** A colleague may take a hold over while its operator waits. Only one of the two may then be told to pay. */
export const isOwnResolve = (
  { paidOutside, why }: Resolve,
  step: StepDocument | undefined,
): boolean => paidOutside ?? (step !== undefined && resolvesOf(step).at(-1)?.why === why);

/** For a call that moves no money. */
export const toldOfCall = (state: string, words: string | undefined): Told =>
  words !== undefined && ['resolved', 'done', 'unknown'].includes(state)
    ? { words, isWaiting: false }
    : WAITING;

export async function printOutcome(
  api: Api,
  orderId: string,
  toldOf: (facts: OrderFacts) => Told,
): Promise<void> {
  const endMs = performance.now() + PATIENCE_MS;
  const read = (): Promise<Told | undefined> => unlessFailed(factsOf(api, orderId).then(toldOf));
  let told = await read();
  while (told?.isWaiting && performance.now() < endMs && !api.interrupted.aborted) {
    await pause(POLL_MS, api.interrupted);
    told = await read();
  }
  api.terminal.out(plain(told?.words ?? UNREAD));
  if (told?.isWaiting ?? true)
    api.terminal.note(`Next: npx order-saga status ${orderId} --operator`);
}
