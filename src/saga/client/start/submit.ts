import { InvalidItems, parseIdempotencyKey } from '../../common/index.ts';
import { Overloaded } from '../../postgres/errors.ts';
import { outcomeFeedOf } from '../../postgres/outcome-feed.ts';
import type { KeyedRequest, StoredResponse } from '../../postgres/records.ts';
import { defaultError, responseOfError } from './problems.ts';
import type { HttpError, StartProblem } from './problems.ts';
import { startAndRespond, isRepeated, keyedRequestOf } from './respond.ts';
import type { AnswerOptions, KeyOwner, Startable, WaitOptions } from './respond.ts';
import { createWaiting } from './waiting.ts';

/** A request, or a message from a queue. A repeat must have the same method, route, query and body. */
export interface Submission<Input = unknown> extends KeyOwner, WaitOptions, AnswerOptions<Input> {
  /** The `Idempotency-Key` header as it came, or a message's ID. */
  readonly key: string | readonly string[] | null | undefined;
  /** Default `POST`. */
  readonly method?: string | undefined;
  /** The route's pattern, such as `/trips/:id/legs`, or the name of a queue. */
  readonly route: string;
  /** The query parameters and the path parameters. */
  readonly query?: Readonly<Record<string, unknown>> | undefined;
  /** The parsed JSON as it was sent, without defaults. */
  readonly body: unknown;
}

/** The response to send. Its body is text, so that a replay has the same bytes. */
export interface Submitted extends StoredResponse {
  /** The saga's id. Of the rejections, only `idempotency-key-expired` has one. */
  readonly id?: string;
  /** Why the response is neither the saga's final one nor a 202. */
  readonly problem?: StartProblem['type'] | InvalidItems['code'] | 'overloaded';
}

const OVERLOADED = {
  statusCode: 503,
  code: 'overloaded',
  headers: { 'retry-after': '1' },
  message: 'The server is busy. Repeat the request with the same key.',
};

/** A day. Node's timers overflow after 24 days. */
const MAX_WAIT_SECONDS = 86_400;

const untilStored = createWaiting();

export function createSubmit<Input>(saga: Startable<Input>) {
  const { store, workflowIdPrefix } = saga.options;

  return {
    async submit(
      submission: Submission<Input>,
      inputOf: (id: string) => Input,
    ): Promise<Submitted> {
      const request = requestOf(submission);
      if (typeof request === 'string') return rejected(defaultError({ type: request }));
      const { prefer, waitSeconds, signal } = submission;
      const feed = () => outcomeFeedOf(store.pool);
      const context = { prefer, waitSeconds, signal, feed, untilStored };
      try {
        const answer = await startAndRespond(saga, request, inputOf, submission, context);
        if ('problem' in answer) {
          return rejected(defaultError(answer.problem), answer.id ?? answer.problem.id);
        }
        const { id, status, headers, body } = answer;
        if (typeof body === 'string') return { id, status, headers, body };
        const json = { 'content-type': 'application/json', ...headers };
        return { id, status, headers: json, body: JSON.stringify(body) };
      } catch (error) {
        if (error instanceof InvalidItems) return rejected(error);
        if (error instanceof Overloaded) return rejected(OVERLOADED);
        throw error;
      }
    },

    async isRepeat(submission: Submission<Input>): Promise<boolean> {
      const request = requestOf(submission);
      return typeof request !== 'string' && isRepeated(saga, request);
    },
  };

  function requestOf(submission: Submission<Input>): KeyedRequest | StartProblem['type'] {
    const { tenant, scope, route, method = 'POST', query = {}, body, waitSeconds = 0 } = submission;
    for (const [name, value] of Object.entries<unknown>({ tenant, route })) {
      if (typeof value === 'string' && value !== '') continue;
      throw new TypeError(
        `submit needs \`${name}\`, a string that is not empty, not ${JSON.stringify(value)}.`,
      );
    }
    if (!(waitSeconds >= 0 && waitSeconds <= MAX_WAIT_SECONDS)) {
      throw new TypeError(`waitSeconds must be from 0 to ${MAX_WAIT_SECONDS}, not ${waitSeconds}.`);
    }
    const values = [submission.key ?? []].flat();
    if (values.length === 0) return 'idempotency-key-missing';
    const key = parseIdempotencyKey(values.join(', '));
    if (key === undefined) return 'idempotency-key-invalid';
    return keyedRequestOf(workflowIdPrefix, { tenant, scope, key }, { method, route, query, body });
  }
}

const rejected = (error: HttpError, id?: string): Submitted => ({
  ...responseOfError(error),
  ...(id !== undefined && { id }),
  problem: error.code as NonNullable<Submitted['problem']>,
});
