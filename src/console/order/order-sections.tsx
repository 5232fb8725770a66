/** The read-only sections of an order's page. */
import type { ComponentChildren } from 'preact';
import type { OrderFacts } from '../../client/instructions.ts';
import { detailTexts, shopNameOf } from '../../client/order.ts';
import type { DeliveryDocument, OrderDocument, RefundDocument } from '../documents.ts';
import { Facts, Folded, Time, Verbatim } from '../labels.tsx';
import { LINKS } from '../route.ts';
import { unitsOf } from './returned-items.tsx';
import { reasonText, stepName } from './timeline.ts';
import type { Entry } from './timeline-entry.ts';

interface OrderProps {
  readonly order: OrderDocument;
}

export function Card(props: { readonly title: string; readonly children: ComponentChildren }) {
  return (
    <section class="card" aria-label={props.title}>
      <h2>{props.title}</h2>
      {props.children}
    </section>
  );
}

/** When the order is cancelled if its wait goes on. */
export function Expiry({ order: { status, cancelRequest, steps } }: OrderProps) {
  const expiresAt = steps.find((step) => step.expiresAt !== undefined)?.expiresAt;
  if (expiresAt === undefined || status !== 'processing' || cancelRequest !== null) return null;
  return (
    <p class="expiry">
      The wait expires on <Time at={expiresAt} />. The order is then cancelled.
    </p>
  );
}

interface TimelineProps {
  readonly entries: readonly Entry[];
  readonly showFailed: (delivery: DeliveryDocument) => ComponentChildren;
}

export function Timeline({ entries, showFailed }: TimelineProps) {
  return (
    <Card title="Timeline">
      <ol class="timeline">
        {entries.map(({ at, title, tone, amount, facts = {}, details, failed }, index) => {
          const head = (
            <>
              <strong>{title}</strong>
              {amount && <span class="moved">{amount}</span>}
              {details && <span class="more">Details</span>}
              {at !== undefined && <Time at={at} />}
            </>
          );
          return (
            <li key={failed?.id ?? entries.length - index} data-tone={tone}>
              {details ? (
                <details>
                  <summary class="entry-head">{head}</summary>
                  <Facts facts={details} areVerbatim />
                </details>
              ) : (
                <div class="entry-head">{head}</div>
              )}
              <Facts facts={facts} />
              {failed && showFailed(failed)}
            </li>
          );
        })}
      </ol>
    </Card>
  );
}

export function Customer({
  order,
  children,
}: OrderProps & { readonly children: ComponentChildren }) {
  const { userId, tenant, reason, failure, temporalUi } = order;
  return (
    <Card title="Customer">
      <Facts
        facts={{
          User: userId && <a href={LINKS.orders({ userId, tenant })}>{verbatim(userId)}</a>,
          Reference: verbatim(order.reference),
          Description: verbatim(order.description),
          'Data erased': order.redactedAt && <Time at={order.redactedAt} />,
          Tenant: verbatim(tenant),
          Ordered: <Time at={order.createdAt} />,
          'Cancel reason': reason && reasonText(reason),
          'Decline reason': failure?.declineCode && reasonText(failure.declineCode),
          'Rejected by': failure?.step && shopNameOf(failure.step),
          'Rejection code': verbatim(failure?.code),
          'Out of stock': verbatim(failure?.skus?.join(', ')),
        }}
      />
      <Folded>
        <Facts
          facts={{
            'Payment ID': verbatim(order.paymentId),
            'Decline code': verbatim(failure?.declineCode),
            Workflow: temporalUi ? (
              <a href={temporalUi} target="_blank" rel="noreferrer">
                Open in the Temporal Web UI
              </a>
            ) : (
              verbatim(order.sagaId)
            ),
          }}
        />
      </Folded>
      {children}
    </Card>
  );
}

const verbatim = (text: string | null | undefined): ComponentChildren =>
  text && <Verbatim>{text}</Verbatim>;

/** A pending refund has taken its units out of `returnable`, but they are back only once its restock has ended. */
const isRestockOpen = ({ status, steps }: RefundDocument): boolean =>
  status === 'pending' &&
  steps.some(({ name, state }) => name === 'restock' && state !== 'done' && state !== 'resolved');

export function Items({ order: { status, items, returnable }, refunds }: OrderFacts) {
  const open = refunds.filter(isRestockOpen).flatMap((refund) => refund.items);
  const notBack = [...returnable, ...open];
  const hasReturns = status === 'confirmed' && unitsOf(notBack) < unitsOf(items);
  return (
    <Card title="Items">
      <table>
        <thead>
          <tr>
            <th>SKU</th>
            <th class="number">Quantity</th>
            {hasReturns && <th class="number">Returned</th>}
            {open.length > 0 && <th class="number">Not yet returned</th>}
          </tr>
        </thead>
        <tbody>
          {items.map(({ sku, quantity }) => (
            <tr key={sku}>
              <td>
                <Verbatim>{sku}</Verbatim>
              </td>
              <td class="number">{quantity}</td>
              {hasReturns && <td class="number">{quantity - unitsOf(notBack, sku)}</td>}
              {open.length > 0 && <td class="number">{unitsOf(open, sku)}</td>}
            </tr>
          ))}
        </tbody>
      </table>
    </Card>
  );
}

/** What the shop's own checks and steps have reported, such as a tracking number. */
export function StepDetails({ order }: OrderProps) {
  return order.steps
    .filter((step) => detailTexts(step).length > 0)
    .map((step) => (
      <Card
        key={step.name}
        title={`${stepName(order, step)}${step.compensationState === 'done' ? ' (compensated)' : ''}`}
      >
        <Facts facts={Object.fromEntries(detailTexts(step))} areVerbatim />
      </Card>
    ));
}

export function Metadata({ order: { metadata } }: OrderProps) {
  if (Object.keys(metadata).length === 0) return null;
  return (
    <Card title="Metadata">
      <Facts facts={metadata} areVerbatim />
    </Card>
  );
}
