import { setTimeout as sleep } from 'node:timers/promises';
import type { StepName } from '../workflows/order-saga.js';
import { AFTER_RESOLVE } from '../client/advice.js';
import { slugOf } from '../client/http.js';
import type { Answer } from '../client/http.js';
import { apiFor, ask, demandOperator, orderPath, refused } from './api.js';
import type { Api, OperatorsWord } from './api.js';
import type { Context } from './command.js';
import { EXIT, usageError } from './exit-codes.js';
import type { ExitCode } from './exit-codes.js';
import type { OrderPage } from './orders.js';
import type { Terminal } from './terminal.js';

export interface RetryOptions extends OperatorsWord {
  /** The step whose stuck undos are all meant, in place of one order's. */
  readonly all?: StepName;
  /** Of all, those of this user's orders. */
  readonly user?: string;
}

/** `ops retry`: one stuck undo, or all of a step. */
export async function retry(
  context: Context,
  orderId: string | undefined,
  step: StepName | undefined,
  options: RetryOptions,
): Promise<ExitCode> {
  const { all, user } = options;
  if (all !== undefined && orderId === undefined) return retryAll(context, all, options);
  if (all === undefined && user === undefined && orderId !== undefined && step !== undefined) {
    return settle(context, 'retry', orderId, step, options);
  }
  throw usageError(
    'Name an order and a step, or --all and a step.',
    'See: order-saga ops retry --help',
  );
}

/** A person's word on one undo that is stuck. */
export async function settle(
  context: Context,
  action: 'retry' | 'resolve',
  orderId: string,
  step: StepName,
  word: OperatorsWord,
): Promise<ExitCode> {
  const { terminal } = context;
  const api = await apiFor(context, 'operator');
  const answer = await tell(api, action, orderId, step, word);
  if (answer.status >= 400) throw refused(api, answer);
  if (terminal.json) terminal.out(JSON.stringify(answer.json));
  else {
    terminal.out(
      action === 'retry'
        ? `${orderId}: the ${step} compensation is retried now.`
        : `${orderId}: the resolve of the ${step} compensation is stored. ${AFTER_RESOLVE}`,
    );
    const next = action === 'retry' ? 'watch' : 'status';
    terminal.note(`Next: npx order-saga ${next} ${orderId} --operator`);
  }
  return EXIT.done;
}

/** One after another, lest they overrun a service that has come back. A refusal does not stop the others. */
async function retryAll(
  context: Context,
  step: StepName,
  options: RetryOptions,
): Promise<ExitCode> {
  const { terminal } = context;
  const api = await apiFor(context, 'operator');
  await demandOperator(api);
  const retried: string[] = [];
  const failed: { readonly orderId: string; readonly error: Answer['json'] }[] = [];
  let exitCode: ExitCode = EXIT.done;
  try {
    for await (const orderId of stuckOrders(api, terminal, step, options.user)) {
      const answer = await inTurn(api, terminal, () => tell(api, 'retry', orderId, step, options));
      // It has got through since it was listed, or somebody was faster.
      if (slugOf(answer.json) === 'undo-not-stuck') continue;
      if (answer.status < 400) {
        retried.push(orderId);
        if (!terminal.json) terminal.out(`${orderId}: the ${step} compensation is retried.`);
        continue;
      }
      const failure = refused(api, answer);
      exitCode = failure.exitCode;
      failed.push({ orderId, error: answer.json });
      terminal.note(`${orderId}: ${failure.message}`);
    }
  } finally {
    terminal.note(`${retried.length} retried, ${failed.length} rejected.`);
  }
  if (terminal.json) terminal.out(JSON.stringify({ retried, failed }));
  return exitCode;
}

/** Orders of all tenants in which the undo of a step waits for a person, page by page as they are needed. */
async function* stuckOrders(
  api: Api,
  terminal: Terminal,
  step: StepName,
  userId: string | undefined,
): AsyncGenerator<string> {
  const query = new URLSearchParams({ status: 'needs_attention', limit: '100' });
  if (userId !== undefined) query.set('userId', userId);
  for (;;) {
    const answer = await inTurn(api, terminal, () => ask(api, `/orders?${query.toString()}`));
    if (answer.status >= 400) throw refused(api, answer);
    const { orders, nextCursor } = answer.json as unknown as OrderPage;
    for (const { orderId, steps } of orders) {
      const undo = steps.find(({ name }) => name === step);
      if (undo?.compensationState === 'stuck') yield orderId;
    }
    if (nextCursor === null) return;
    query.set('cursor', nextCursor);
  }
}

/** Waits where there were more calls than the API takes in a minute; `ask` hears of ctrl-c. */
async function inTurn(
  { interrupted }: Api,
  terminal: Terminal,
  call: () => Promise<Answer>,
): Promise<Answer> {
  for (;;) {
    const answer = await call();
    if (answer.status !== 429) return answer;
    const seconds = Number(answer.headers.get('retry-after')) || 1;
    terminal.note(`The API's rate limit was reached. Resuming in ${seconds} s.`);
    await sleep(seconds * 1_000, undefined, { signal: interrupted }).catch(() => undefined);
  }
}

const tell = (
  api: Api,
  action: 'retry' | 'resolve',
  orderId: string,
  step: StepName,
  { who, why }: OperatorsWord,
): Promise<Answer> =>
  ask(api, `${orderPath(orderId)}/undo/${action}`, {
    method: 'POST',
    body: { step, why, ...(who !== undefined && { who }) },
  });
