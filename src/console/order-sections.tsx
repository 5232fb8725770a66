/** The read-only sections of an order's page. */
import type { ComponentChildren } from 'preact';
import type { OrderDocument } from './documents.js';
import { Time } from './labels.js';
import { LINKS } from './route.js';
import { reasonText } from './timeline.js';
import type { Entry } from './timeline.js';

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

/** Leaves out the facts without a value. `bdi` keeps a text's direction marks from affecting its neighbors. */
function Facts({ facts }: { readonly facts: Readonly<Record<string, ComponentChildren>> }) {
  const known = Object.entries(facts).filter(([, value]) => value !== null && value !== undefined);
  if (known.length === 0) return null;
  return (
    <dl>
      {known.map(([label, value]) => (
        <div key={label}>
          <dt>
            <bdi>{label}</bdi>
          </dt>
          <dd>
            <bdi>{value}</bdi>
          </dd>
        </div>
      ))}
    </dl>
  );
}

export function Timeline({ entries }: { readonly entries: readonly Entry[] }) {
  return (
    <Card title="Timeline">
      <ol class="timeline">
        {entries.map(({ at, title, tone, facts = {} }, index) => (
          <li key={entries.length - index} data-tone={tone}>
            <div class="entry-head">
              <strong>{title}</strong>
              {at !== undefined && <Time at={at} />}
            </div>
            <Facts facts={facts} />
          </li>
        ))}
      </ol>
    </Card>
  );
}

export function Details({ order }: OrderProps) {
  const { userId, reason, failure, temporalUi } = order;
  return (
    <Card title="Details">
      <Facts
        facts={{
          Reference: order.reference,
          User: userId && <a href={LINKS.orders({ q: userId })}>{userId}</a>,
          Tenant: order.tenant,
          Created: <Time at={order.createdAt} />,
          'Payment ID': order.paymentId,
          'Cancel reason': reason && reasonText(reason),
          'Decline code': failure?.declineCode,
          'Out of stock': failure?.skus?.join(', '),
          Workflow: temporalUi && (
            <a href={temporalUi} target="_blank" rel="noreferrer">
              Open in the Temporal Web UI
            </a>
          ),
        }}
      />
    </Card>
  );
}

export function Items({ order }: OrderProps) {
  return (
    <Card title="Items">
      <table>
        <thead>
          <tr>
            <th>SKU</th>
            <th class="number">Quantity</th>
          </tr>
        </thead>
        <tbody>
          {order.items.map(({ sku, quantity }) => (
            <tr key={sku}>
              <td>
                <bdi>{sku}</bdi>
              </td>
              <td class="number">{quantity}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </Card>
  );
}

export function Metadata({ order: { metadata } }: OrderProps) {
  return (
    <Card title="Metadata">
      {Object.keys(metadata).length === 0 ? (
        <p class="quiet">No metadata</p>
      ) : (
        <Facts facts={metadata} />
      )}
    </Card>
  );
}
