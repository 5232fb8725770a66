/** How statuses, times and errors look on every page. */
import { attentionLabel } from '../client/advice.js';
import type { OrderDocument } from '../client/order.js';
import type { SagaStatus } from '../saga/model/index.js';
import type { Tone } from './timeline.js';

export const STATUSES: Readonly<Record<SagaStatus, readonly [label: string, tone: Tone]>> = {
  processing: ['Processing', 'busy'],
  compensating: ['Compensating', 'busy'],
  needs_attention: [attentionLabel('compensation-stuck'), 'bad'],
  confirmed: ['Confirmed', 'good'],
  cancelled: ['Cancelled', 'calm'],
};

/** The status, followed by any further reason why the order needs an operator. */
export function Status({ order }: { readonly order: OrderDocument }) {
  const [label, tone] = STATUSES[order.status];
  const reasons = (order.attention ?? []).map(attentionLabel).filter((reason) => reason !== label);
  return (
    <span class={`badge ${reasons.length > 0 ? 'bad' : tone}`}>
      {[label, ...reasons].join(' · ')}
    </span>
  );
}

const TIME = new Intl.DateTimeFormat(undefined, {
  dateStyle: 'medium',
  timeStyle: 'medium',
  hourCycle: 'h23',
});

/** In the reader's time zone. The tooltip has UTC, for comparing with logs. */
export function Time({ at }: { readonly at: string }) {
  return (
    <time dateTime={at} title={at}>
      {TIME.format(new Date(at))}
    </time>
  );
}

/** Always in the page, so that screen readers announce a text when it appears. */
export function Failure({ text }: { readonly text: string }) {
  return (
    <p class="failure" role="alert">
      {text}
    </p>
  );
}
