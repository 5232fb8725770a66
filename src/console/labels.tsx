/** How statuses, times and errors look on every page. */
import type { ComponentChildren } from 'preact';
import type { OrderDocument } from './documents.ts';
import { supportStatus } from './support-status.ts';

export function Status({ order }: { readonly order: OrderDocument }) {
  const [label, tone] = supportStatus(order);
  return <span class={`badge ${tone}`}>{label}</span>;
}

/** Shows an ID, a SKU or a customer's text, which a browser must not translate. */
export function Verbatim({ children }: { readonly children: ComponentChildren }) {
  return <bdi translate={false}>{children}</bdi>;
}

interface FactsProps {
  readonly facts: Readonly<Record<string, ComponentChildren>>;
  /** Whether a browser must not translate any of the values. */
  readonly areVerbatim?: true;
}

/** Leaves out the facts without a value. `bdi` keeps a text's direction marks from affecting its neighbors. */
export function Facts({ facts, areVerbatim }: FactsProps) {
  const known = Object.entries(facts).filter(([, value]) => value !== null && value !== undefined);
  if (known.length === 0) return null;
  return (
    <dl>
      {known.map(([label, value]) => (
        <div key={label}>
          <dt>
            <bdi>{withBreaks(label)}</bdi>
          </dt>
          <dd>{areVerbatim ? <Verbatim>{value}</Verbatim> : <bdi>{value}</bdi>}</dd>
        </div>
      ))}
    </dl>
  );
}

/** Folds away what only an engineer needs, such as keys and raw errors. */
export function Folded({ children }: { readonly children: ComponentChildren }) {
  return (
    <details>
      <summary>Details</summary>
      {children}
    </details>
  );
}

const TIME = new Intl.DateTimeFormat(undefined, {
  dateStyle: 'medium',
  timeStyle: 'medium',
  hourCycle: 'h23',
});

/** Shows a time in the reader's time zone. The tooltip has UTC, for comparing with logs. */
export function Time({ at }: { readonly at: string }) {
  return (
    <time dateTime={at} title={at}>
      {TIME.format(new Date(at))}
    </time>
  );
}

/** Shows an error. The element is always in the page, so that screen readers announce a text when it appears. */
export function Failure({ text }: { readonly text: string }) {
  return (
    <p class="failure" role="alert">
      {text}
    </p>
  );
}

/** Lets a name such as `taxTransactionId` or `tax_id` wrap between its words. */
const withBreaks = (name: string): ComponentChildren =>
  name.split(/(?<=\p{Ll})(?=\p{Lu})|(?<=_)/u).map((word, index) => [index > 0 && <wbr />, word]);
