import { declaredNameOf, isShopStep } from '../domain/added-steps.ts';
import { formatMoney } from '../domain/money.ts';
import type { CancelCause } from '../domain/money-gone.ts';
import { isAuthorization } from '../domain/payment-steps.ts';
import type { ActionDocument, OrderDocument, StepDocument } from '../orders/documents.ts';
import { isFinal, isWaiting } from '../saga/model/index.ts';
import type { Intervention, SagaStatus, StepRecord } from '../saga/model/index.ts';
import { labelsOf } from '../workflows/order-saga.ts';

export const STATUS_WORDS: Readonly<Record<SagaStatus, string>> = {
  processing: 'processing',
  compensating: 'compensating',
  needs_attention: 'needs an operator',
  confirmed: 'confirmed',
  cancelled: 'cancelled',
};

/** Formats minor units in the user's locale: 1999 EUR is "€19.99". */
export const money = (amountMinor: number, currency: string): string =>
  formatMoney(amountMinor, currency, []);

/** Who acted, with the token's name if they gave another one. */
export const actorOf = ({ who, operator = who }: Pick<Intervention, 'who' | 'operator'>): string =>
  operator === who ? who : `${who} (token ${operator})`;

const CAUSE_TEXTS: Readonly<Record<string, string>> = {
  'payment-refunded': 'the payment was refunded in full at the provider',
  'payment-disputed': 'the payment is disputed',
} satisfies Record<CancelCause, string>;

/** Why an order was cancelled although nobody asked. A newer API may send a value that this release does not know. */
export const causeText = (cause: string): string => CAUSE_TEXTS[cause] ?? cause;

/** An operator's action, with which way the money goes if they said so. */
export function actionOf(one: ActionDocument): string {
  if (one.inAdditionTo) return `${one.action} (in addition to ${one.inAdditionTo.join(', ')})`;
  return one.paidOutside ? `${one.action} (paid outside)` : one.action;
}

/** A step's state, or `waiting` while it waits for an outside event. */
export const stateOf = (step: StepRecord | undefined): string =>
  step?.state === 'running' && isWaiting(step) ? 'waiting' : (step?.state ?? 'pending');

/**
 * What a shop calls a step that it has added: `custom#gift-card` is "gift card", and `check#fraud` is "fraud check".
 * In a fork, `shippingQuote` is "shipping quote", and `parcel#P-1` is "parcel P-1".
 */
export function shopNameOf(step: string): string {
  if (!isShopStep(step)) return step.replace(/^[^#]*/, inWords).replace('#', ' ');
  const name = step.replace(/^[^#]*#/, '').replaceAll('-', ' ');
  return declaredNameOf(step) === 'check' && !/\bcheck\b/.test(name) ? `${name} check` : name;
}

const inWords = (identifier: string): string =>
  identifier
    .replace(/(?<=[a-z0-9])[A-Z](?=[a-z])/g, (initial) => ` ${initial.toLowerCase()}`)
    .replace(/[-_]/g, ' ');

/** A step's verbs in this order. With manual capture the payment is an authorization, until the capture may have charged it. */
export function verbsOf(steps: readonly StepDocument[], name: string): ReturnType<typeof labelsOf> {
  const capture = steps.find((step) => step.name === 'capture');
  if (name !== 'payment' || capture === undefined) return labelsOf(name);
  if (isAuthorization(steps)) return { run: 'Authorize', compensate: 'Release authorization' };
  const isCharged =
    capture.state === 'done' ||
    steps.some((step) => step.name === name && step.compensationOutcome === 'refunded');
  return { run: 'Authorize', compensate: isCharged ? 'Refund' : 'Release authorization or refund' };
}

/** What a step has reported, as pairs of a name and a text. */
export const detailTexts = ({ details = {} }: StepDocument): (readonly [string, string])[] =>
  Object.entries(details).map(([name, value]) => [
    name,
    typeof value === 'string' ? value : JSON.stringify(value),
  ]);

export const isOverdue = (order: OrderDocument | undefined): boolean =>
  order?.attention.includes('overdue') === true;

export interface Change {
  readonly text: string;
  /** ISO 8601, if the order records the time. For most changes it does not. */
  readonly at?: string;
}

/** Describes the changes between two states of an order. Without `before`, it describes everything so far. */
export function changes(
  before: OrderDocument | undefined,
  after: OrderDocument,
): readonly Change[] {
  const earlier = ({ name }: StepRecord): StepRecord | undefined =>
    before?.steps.find((step) => step.name === name);
  const status = after.status === (before?.status ?? 'processing') ? [] : [endOf(after)];
  const forward = after.steps.flatMap((step) =>
    stateOf(step) === stateOf(earlier(step))
      ? []
      : [{ text: `${verbsOf(after.steps, step.name).run} ${stateOf(step)}, key ${step.key}` }],
  );
  // Compensations run in reverse order.
  const compensations = [...after.steps].reverse().flatMap((step) => {
    const verb = verbsOf(after.steps, step.name).compensate;
    const newActions = step.interventions?.slice(earlier(step)?.interventions?.length ?? 0) ?? [];
    const isChanged = step.compensationState !== (earlier(step)?.compensationState ?? 'none');
    const caveat = step.outcomeUnknown ? ' (outcome unknown)' : '';
    return [
      ...newActions.map((one) => ({
        text: `${actorOf(one)} asked to ${one.action} the ${verb}: ${one.why}`,
        at: one.at,
      })),
      ...(isChanged
        ? [{ text: `${verb} ${step.compensationState}${caveat}, key ${step.compensationKey}` }]
        : []),
    ];
  });
  const overdue = isOverdue(after) && !isOverdue(before) ? [{ text: 'Order overdue' }] : [];
  return after.status === 'compensating'
    ? [...forward, ...status, ...compensations, ...overdue]
    : [...forward, ...compensations, ...status, ...overdue];
}

function endOf(order: OrderDocument): Change {
  const { status, reason, updatedAt } = order;
  const text = `Order ${STATUS_WORDS[status]}${reason === null ? '' : `, ${reason}`}`;
  return isFinal(status) ? { text, at: updatedAt } : { text };
}

/** The time of day, with the date unless it is today. */
export function timeOf(moment: string | Date): string {
  const date = new Date(moment);
  const isToday = date.toDateString() === new Date().toDateString();
  return date.toLocaleString(undefined, {
    ...(isToday ? {} : { dateStyle: 'short' }),
    timeStyle: 'medium',
    hourCycle: 'h23',
  });
}
