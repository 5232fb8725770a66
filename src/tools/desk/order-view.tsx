import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { isFinal, reasonOf } from '../../saga/common/index.js';
import { labelsOf } from '../../workflows/order-saga.js';
import { money, STATUS_WORDS, timeOf, whereTheMoneyIs } from '../api-client/order.js';
import type { OrderDocument } from '../api-client/order.js';
import type { Tokens } from './access.js';
import { need } from './api.js';
import { healFor } from './experiments.js';
import { isForward, Steps } from './steps.js';
import { UndoForm } from './undo-form.js';
import { isSettled, useLedgers, useOrder } from './use-order.js';

const LINK_WORDS = {
  connecting: 'Connecting …',
  live: 'Live: changes come by themselves.',
  lost: 'The connection is lost; trying again.',
  ended: 'Final: nothing changes any more.',
} as const;
const SETTLED =
  'Final: but a service may still carry out what it was asked before a person settled it.';

interface OrderViewProps {
  readonly orderId: string;
  readonly tokens: Tokens;
  readonly hasFaults: boolean;
}

export function OrderView({ orderId, tokens, hasFaults }: OrderViewProps) {
  const { order, log, link, failure } = useOrder(orderId, tokens);
  const ledgers = useLedgers(order, tokens.operator, hasFaults);
  const panel = useRef<HTMLElement>(null);
  const heading = useRef<HTMLHeadingElement>(null);
  const holdsFocus = (): boolean => panel.current?.contains(document.activeElement) === true;
  // A button that has done its work is gone; the keyboard must not start at the top of the page again.
  const heldFocus = holdsFocus();
  useLayoutEffect(() => {
    if (heldFocus && !holdsFocus()) heading.current?.focus();
  });
  const settled = order?.steps.filter(isSettled) ?? [];
  return (
    <section class="panel" aria-labelledby="order-title" id="order" ref={panel}>
      <h2 id="order-title" ref={heading} tabIndex={-1}>
        Order <code class="id">{orderId}</code>
      </h2>
      <p class="failure" role="alert">
        {failure}
      </p>
      {order !== undefined && (
        <>
          <p class="headline">
            <span class={`status ${order.status}`}>{STATUS_WORDS[order.status]}</span>{' '}
            {money(order.amount, order.currency)}
            {order.reason !== null && <span> · {order.reason}</span>}
          </p>
          <p class={order.status === 'needs_attention' ? 'stake' : ''}>{whereTheMoneyIs(order)}.</p>
          <p class="quiet">
            {failure === '' &&
              (settled.length > 0 && link === 'ended' ? SETTLED : LINK_WORDS[link])}{' '}
            {order.temporalUi !== null && (
              <a href={order.temporalUi} target="_blank" rel="noreferrer">
                Workflow in the Temporal Web UI
              </a>
            )}
          </p>
          <p class="failure" role="alert">
            {settled
              .filter((step) => ledgers?.[step.name]?.some((line) => !isForward(line, step)))
              .map(
                ({ name }) =>
                  `The ${name} service has made the ${labelsOf(name).compensate.toLowerCase()} after all: ` +
                  'what is settled by other means too is settled twice. ',
              )}
          </p>
          <Steps order={order} ledgers={ledgers} />
          {order.steps
            .filter(({ compensationState }) => compensationState === 'stuck')
            .map((step) => (
              <UndoForm key={step.name} order={order} step={step} token={tokens.operator} />
            ))}
          <Actions order={order} tokens={tokens} hasFaults={hasFaults} />
          <h3>Timeline</h3>
          <div class="timeline" role="log" aria-label="Timeline" tabIndex={0}>
            <ol>
              {log.map(({ at, text }, index) => (
                <li key={index}>
                  <time>{at !== undefined && timeOf(at)}</time> <span>{text}</span>
                </li>
              ))}
            </ol>
          </div>
        </>
      )}
    </section>
  );
}

function Actions({ order, tokens, hasFaults }: Omit<OrderViewProps, 'orderId'> & StepsOrder) {
  const [failure, setFailure] = useState('');
  const [done, setDone] = useState('');
  const run = async (act: () => Promise<unknown>, said: string): Promise<void> => {
    setDone('');
    try {
      await act();
      setFailure('');
      setDone(said);
    } catch (error) {
      setFailure(reasonOf(error));
    }
  };
  if (isFinal(order.status)) return null;
  const cancel = () =>
    need(`/orders/${order.orderId}/cancel`, { method: 'POST', token: tokens.tenant });
  return (
    <>
      <div class="buttons">
        {order.status === 'processing' && (
          <button type="button" onClick={() => void run(cancel, 'The cancel was taken.')}>
            Cancel the order
          </button>
        )}
        {hasFaults && (
          <button
            type="button"
            onClick={() =>
              void run(() => healFor(tokens.operator, order.orderId), 'The services are healed.')
            }
          >
            Release held calls, heal the services
          </button>
        )}
      </div>
      <p class="quiet" role="status">
        {done}
      </p>
      <p class="failure" role="alert">
        {failure}
      </p>
    </>
  );
}

interface StepsOrder {
  readonly order: OrderDocument;
}
