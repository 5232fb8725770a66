/** Places test orders, makes the bundled services fail, and shows the results. */
import { useState } from 'preact/hooks';
import { reasonOf } from '../../util/reason-of.ts';
import { Failure, Time } from '../labels.tsx';
import { OrderPage } from '../order/order-page.tsx';
import { Card } from '../order/order-sections.tsx';
import { SendButton } from '../send-button.tsx';
import { shopOf } from '../shop.ts';
import { canOperateAll, tokenOf } from '../tokens.tsx';
import type { Tokens } from '../tokens.tsx';
import { usePolled } from '../use-polled.ts';
import { clearFaults } from './experiments.ts';
import { PlaceOrder } from './place-order.tsx';

const REFRESH_MS = 2_000;

interface LedgerEntry {
  readonly kind: string;
  readonly key: string;
  readonly amount?: number;
  readonly createdAt: string;
}

interface PlaygroundProps {
  readonly orderId: string | undefined;
  readonly tokens: Tokens;
}

interface OrderProps extends PlaygroundProps {
  readonly orderId: string;
}

export function Playground({ orderId, tokens }: PlaygroundProps) {
  return (
    <div class="playground">
      {tokens.tenant === '' ? (
        <p class="card quiet">Enter a tenant token to place orders.</p>
      ) : (
        <PlaceOrder tokens={tokens} />
      )}
      {orderId === undefined ? (
        <div>
          <h1>Playground</h1>
          <p class="quiet">Place a test order to watch it here.</p>
        </div>
      ) : (
        <div class="stack" key={orderId}>
          {tokens.tenant !== '' && <NextAction orderId={orderId} tokens={tokens} />}
          <OrderPage orderId={orderId} tokens={tokens} />
          <Services orderId={orderId} tokens={tokens} />
        </div>
      )}
    </div>
  );
}

/** The link that a shop would send its customer to. Only the order's tenant can read it. */
function NextAction({ orderId, tokens: { tenant: token } }: OrderProps) {
  const { data } = usePolled(
    `${token} ${orderId}`,
    (signal) => shopOf(token).orders.get(orderId, { signal }),
    (order) => (order?.status === 'processing' ? REFRESH_MS : 30 * REFRESH_MS),
  );
  const action = data?.nextAction;
  if (action?.type !== 'redirect' || !/^https?:\/\//.test(action.url)) return null;
  return (
    <p class="card next-action">
      The payment is waiting for the customer.{' '}
      <a href={action.url} target="_blank" rel="noreferrer">
        Open the 3-D Secure page
      </a>
    </p>
  );
}

/** What the services have recorded for the order, to compare with its timeline. */
function Services({ orderId, tokens }: OrderProps) {
  const token = tokenOf(tokens);
  const [cleared, setCleared] = useState('');
  const { data = {}, failure } = usePolled(
    `${token} ${orderId}`,
    (signal) =>
      shopOf(token).request<Record<string, readonly LedgerEntry[]>>(
        `/desk/ledgers?orderId=${orderId}`,
        { signal },
      ),
    () => REFRESH_MS,
  );
  const clear = (): void => {
    clearFaults(tokens.operator, orderId).then(
      () => setCleared('The faults are cleared.'),
      (error: unknown) => setCleared(reasonOf(error)),
    );
  };
  return (
    <Card title="Service ledgers">
      <Failure text={failure} />
      <table>
        <thead>
          <tr>
            <th>Service</th>
            <th>Entry</th>
            <th>Time</th>
          </tr>
        </thead>
        <tbody>
          {Object.entries(data).flatMap(([service, entries]) =>
            entries.map(({ kind, key, amount, createdAt }) => (
              <tr key={`${kind} ${key}`}>
                <td>{service}</td>
                <td title={key}>
                  {kind} {amount}
                </td>
                <td>
                  <Time at={createdAt} />
                </td>
              </tr>
            )),
          )}
        </tbody>
      </table>
      {canOperateAll(tokens) && (
        <div class="buttons">
          <SendButton isOff={false} onPress={clear}>
            Clear faults and release held calls
          </SendButton>
        </div>
      )}
      <p class="quiet" role="status">
        {cleared}
      </p>
    </Card>
  );
}
