/** Shows a pause of the checkout on every page, and lets an operator of all tenants begin or end it. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { actorOf } from '../client/order.ts';
import type { Checkout, Pause } from '../domain/checkout.ts';
import { Failure, Time, Verbatim } from './labels.tsx';
import { ReasonField } from './order/confirm-dialog.tsx';
import { failureText } from './order/failure-text.ts';
import { WhoField } from './reader.tsx';
import { pressOnce, SendButton } from './send-button.tsx';
import { shopOf } from './shop.ts';
import { usePolled } from './use-polled.ts';
import type { Polled } from './use-polled.ts';

const REFRESH_MS = 5_000;

/** @param token an operator's token. Without one, nothing is read. */
export function useCheckout(token: string): Polled<Checkout | undefined> {
  const load = async (signal: AbortSignal): Promise<Checkout | undefined> =>
    token === '' ? undefined : shopOf(token).request<Checkout>('/checkout', { signal });
  return usePolled(token, load, () => REFRESH_MS);
}

interface ActionProps {
  readonly token: string;
  readonly onDone: () => void;
}

export function PauseForm({ token, onDone }: ActionProps) {
  const { send, isSending, failure } = useAction('pause', { token, onDone });
  const form = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => form.current?.querySelector('input')?.focus(), []);
  return (
    <form
      ref={form}
      class="card"
      aria-labelledby="pause-title"
      onKeyDown={pressOnce}
      onSubmit={(event) => {
        event.preventDefault();
        const fields = new FormData(event.currentTarget);
        const text = (name: string): string => (fields.get(name) as string).trim();
        void send({ why: text('why'), who: text('who') });
      }}
    >
      <h2 id="pause-title">Pause the checkout?</h2>
      <p class="quiet">
        No customer of any tenant can order until someone resumes it. Open orders, cancels and
        refunds go on.
      </p>
      <div class="fields">
        <ReasonField />
        <WhoField />
        <SendButton type="submit" class="primary" isOff={isSending}>
          Stop new orders
        </SendButton>
      </div>
      <Failure text={failure} />
    </form>
  );
}

interface PauseNoticeProps extends ActionProps {
  readonly pause: Pause;
  readonly warning: string | undefined;
  readonly canResume: boolean;
}

export function PauseNotice({ pause, warning, canResume, ...action }: PauseNoticeProps) {
  const { send, isSending, failure } = useAction('resume', action);
  return (
    <section class="card stuck" aria-labelledby="paused-title">
      <div role="alert">
        <h2 id="paused-title">The checkout is paused</h2>
        <p>
          Customers cannot order. Paused since <Time at={pause.since} /> by{' '}
          <Verbatim>{actorOf(pause)}</Verbatim>: <Verbatim>{pause.why}</Verbatim>
        </p>
        {warning && <p>{warning}</p>}
      </div>
      {canResume && (
        <div class="buttons">
          <SendButton class="primary" isOff={isSending} onPress={() => void send({})}>
            Resume checkout
          </SendButton>
        </div>
      )}
      <Failure text={failure} />
    </section>
  );
}

interface Action {
  readonly send: (body: object) => Promise<void>;
  readonly isSending: boolean;
  readonly failure: string;
}

/** Both actions are safe to repeat. */
function useAction(name: 'pause' | 'resume', { token, onDone }: ActionProps): Action {
  const [isSending, setSending] = useState(false);
  const [failure, setFailure] = useState('');
  async function send(body: object): Promise<void> {
    setSending(true);
    setFailure('');
    try {
      await shopOf(token).request(`/checkout/${name}`, { method: 'POST', body });
      onDone();
    } catch (error) {
      setFailure(failureText(error));
    }
    setSending(false);
  }
  return { send, isSending, failure };
}
