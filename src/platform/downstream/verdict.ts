/**
 * Whether the 2xx of a check or a step means that it is done. Some frameworks return 201 for every POST, whatever the
 * handler has decided, so the body counts too.
 *
 * This rule is frozen: add no word, field or pattern, and remove none. A word that means a failure to one service means a
 * success to another, and released services depend on each result. The HTTP status is the verdict, and `conformance`
 * finds a service that sends the wrong one.
 */
import type { ShopStepKind } from '../../domain/added-steps.js';
import { SUCCESS } from './meaning.js';
import type { Body, ServiceResponse } from './response.js';

const STATE_FIELDS = ['status', 'state', 'outcome'];

const AGREES =
  /^(?:pass(?:ed)?|accept(?:ed)?|allow(?:ed)?|approve|clear(?:ed)?|clean|valid|verified|true|yes)$/;

const CONTRADICTS =
  /^(?:declined?|den(?:y|ied)|reject(?:ed|ion)?|denial|(?:dis|un)approved|disallowed|ineligible|refused?|fail(?:ed|ure)?|error(?:ed)?|false|unsuccessful|invalid|forbidden|unauthori[sz]ed|insufficient)$/;

/** These do not pass a check by themselves, but their negation is a failure. */
const MAY_AGREE =
  /^(?:authori[sz]ed|permitted|granted|eligible|available|issued|applied|awarded|processed)$/;

const WHOLE_FAILURES = /^(?:no|[45]\d\d|fraud|time(?:d.?)?out|out.?of.?stock|sold.?out)$/i;

/** A step may have ended something else, as in `subscription_cancelled`. */
const ENDED = /^(?:aborted|cancell?ed|voided|compensated)$/;

/** Words that do not name another thing than the call, as in `already_cancelled` or `user_cancelled`. */
const OF_THE_CALL =
  /^(?:|already|was|is|step|order|request|call|operation|transaction|payment|user|customer|staff|admin|system|auto)$/;

/** A step may have blocked a seat, or expired a coupon. So its 201 may say so, and its 200 if it names the seat. */
const MAY_CONTRADICT = /^(?:block(?:ed)?|expired|fraudulent)$/;

const NEGATION = /^(?:not?|non|never|without|zero)$/;

/** In a step's 201, any other negation is a state of what it has created, as in `not_awarded` or `NOT_PAID`. */
const FAILS_IF_NEGATED = /^(?:approved|accepted|allowed|authori[sz]ed|ok|successful)$/;

/** Matches a state that means "still waiting", once its separators are removed. */
const WAITS =
  /^(?:pending|waiting|awaiting)|^(?:processing|queued|inprogress|inreview|underreview|onhold)$/;

/** A check fails if one of these is `false`. */
const CHECK_FLAGS = ['approved', 'allowed', 'passed', 'ok'];

/** PHP and others send an empty value in place of none. */
const EMPTY = /^(?:|null|none|false|0|\[\]|\{\})$/i;

const HOW_TO_WAIT = {
  check: 'a check must pass with 200 or 201, and cannot wait',
  custom:
    'a step waits with 202. Return 202 with the status "pending", or 201 without it if the step is done',
};

const HOW_TO_REJECT = 'To reject the order, return 422 order-rejected';

/** @returns why the call is not done, without any of the body's values, or undefined if it is. */
export function flawOfVerdict(
  kind: ShopStepKind,
  key: string,
  { status, body, flaw }: ServiceResponse,
): string | undefined {
  if (body === undefined) return flaw;
  if (body['stepKey'] === undefined) return flaw ?? 'it has no "stepKey"';
  if (body['stepKey'] !== key) return 'its "stepKey" is not the Idempotency-Key';
  if (![200, 201, 203].includes(status)) return HOW_TO_WAIT[kind];
  const waiting = waitingField(body, kind, status);
  if (waiting !== undefined) return `its "${waiting}" names a wait, but ${HOW_TO_WAIT[kind]}`;
  const contradicting = contradictingField(body, kind, status);
  if (contradicting !== undefined)
    return `its "${contradicting}" reports a failure. ${HOW_TO_REJECT}`;
  if (kind === 'custom' || status === 201) return undefined;
  const unclear = STATE_FIELDS.find((name) => !agrees(textOf(body[name] ?? 'ok').toLowerCase()));
  return (
    unclear &&
    `its "${unclear}" is no clear pass. Return "passed", or leave it out. ${HOW_TO_REJECT}`
  );
}

/** A step's 201 says by itself that the step has taken effect, so less of its body counts against it. */
const isStepCreated = (kind: ShopStepKind, status: number): boolean =>
  kind === 'custom' && status === 201;

function waitingField(body: Body, kind: ShopStepKind, status: number): string | undefined {
  if (isStepCreated(kind, status))
    return /^pending$/i.test(textOf(body['status'])) ? 'status' : undefined;
  return STATE_FIELDS.find((name) =>
    statesIn(body[name]).some((state) => WAITS.test(wordsOf(state).join(''))),
  );
}

function contradictingField(body: Body, kind: ShopStepKind, status: number): string | undefined {
  if (/^(?:false|0)$/i.test(textOf(body['success']))) return 'success';
  const { error } = body;
  const isClean = isStepCreated(kind, status) ? reportsNoError(error) : EMPTY.test(textOf(error));
  if (!isClean) return 'error';
  // In an address, `NO` is Norway.
  const isRegion = (name: string): boolean => name === 'state' && body[name] === 'NO';
  const flag = kind === 'check' ? CHECK_FLAGS.find((name) => body[name] === false) : undefined;
  return (
    flag ??
    STATE_FIELDS.find(
      (name) =>
        !isRegion(name) && statesIn(body[name]).some((one) => contradicts(one, kind, status)),
    )
  );
}

/**
 * Whether an error field means "no error", such as `NO_ERROR`, and `{ code: 0, message: "" }`, which is how Go writes
 * an empty struct.
 */
const reportsNoError = (error: unknown): boolean =>
  /^(?:no_error|ok)$/i.test(textOf(error)) || hasOnlyEmptyValues(error);

const hasOnlyEmptyValues = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
    ? Object.values(value).every(hasOnlyEmptyValues)
    : EMPTY.test(textOf(value));

/** Returns the states in a value such as `declined`, `["declined"]` and `{ type: "declined" }`. */
function statesIn(value: unknown): string[] {
  if (typeof value !== 'object' || value === null) return [textOf(value)];
  const inner: unknown[] = Array.isArray(value)
    ? value
    : [...STATE_FIELDS, 'type', 'code', 'result'].map((name) => (value as Body)[name]);
  return inner.filter((one) => typeof one === 'string');
}

/**
 * Whether a state contradicts a success. `declined`, `cardDeclined` and `NOT_APPROVED` do, but `no-error` and
 * `error_free` do not.
 */
function contradicts(state: string, kind: ShopStepKind, status: number): boolean {
  if (WHOLE_FAILURES.test(state)) return true;
  const words = wordsOf(state).filter((word) => word !== 'yet');
  const isStep = kind === 'custom';
  const hasCreated = isStepCreated(kind, status);
  return words.some((word, index) => {
    const [before = '', after = ''] = [words[index - 1], words[index + 1]];
    if (NEGATION.test(before))
      return hasCreated ? FAILS_IF_NEGATED.test(word) : agrees(word) || MAY_AGREE.test(word);
    if (after === 'list' || (word === 'error' && /^(?:free|none)$/.test(after))) return false;
    const isOfCall = !isStep || OF_THE_CALL.test(before);
    if (ENDED.test(word)) return isOfCall;
    if (MAY_CONTRADICT.test(word)) return isOfCall && !hasCreated;
    return CONTRADICTS.test(word);
  });
}

const wordsOf = (state: string): string[] =>
  state
    .replaceAll(/(?<=[a-z])(?=[A-Z])/g, ' ')
    .toLowerCase()
    .split(/[^a-z\d]+/);

const agrees = (state: string): boolean => SUCCESS.test(state) || AGREES.test(state);

const textOf = (value: unknown): string =>
  typeof value === 'string' ? value.trim() : JSON.stringify(value ?? null);
