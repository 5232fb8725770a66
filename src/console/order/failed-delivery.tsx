/** What support staff need to see of a webhook that the shop has not accepted. */
import { useState } from 'preact/hooks';
import type { DeliveryDocument } from '../documents.ts';
import { Facts, Time } from '../labels.tsx';
import { SendButton } from '../send-button.tsx';
import { shopOf } from '../shop.ts';
import { tokenOf } from '../tokens.tsx';
import type { Tokens } from '../tokens.tsx';
import { failureText } from './failure-text.ts';

interface FailedDeliveryProps {
  readonly delivery: DeliveryDocument;
  readonly tokens: Tokens;
  readonly onResent: () => void;
}

export function FailedDelivery({ delivery, tokens, onResent }: FailedDeliveryProps) {
  const { id, orderId, status, lastStatusCode, lastResponse, nextAttemptAt } = delivery;
  const path = `/orders/${orderId}/deliveries/${id}`;
  const token = tokenOf(tokens);
  const [payload, setPayload] = useState('Loading…');
  const [isSending, setSending] = useState(false);
  const [result, setResult] = useState('');

  const loadPayload = (): void => {
    shopOf(token)
      .request<{ readonly payload: string }>(path)
      .then((loaded) => setPayload(JSON.stringify(JSON.parse(loaded.payload), null, 2)))
      .catch((error: unknown) => setPayload(failureText(error)));
  };
  const resend = (): void => {
    setSending(true);
    void shopOf(token)
      .request(`${path}/resend`, { method: 'POST' })
      .then(() => 'It is being sent again.', failureText)
      .then((text) => {
        setResult(text);
        setSending(false);
        onResent();
      });
  };
  // Without an attempt, the error says why it was not sent.
  const noResponse = delivery.attempts === 0 ? delivery.lastError : 'None';
  const unscheduled = status === 'pending' ? 'Queued' : 'None, unless you resend it';
  return (
    <>
      <Facts
        facts={{
          To: delivery.url,
          Response:
            lastStatusCode === null ? (
              noResponse
            ) : (
              <>
                HTTP {lastStatusCode} <code translate={false}>{lastResponse}</code>
              </>
            ),
          Attempts: delivery.attempts,
          'Next attempt': nextAttemptAt === null ? unscheduled : <Time at={nextAttemptAt} />,
        }}
      />
      {!tokens.caller.readOnly && (
        <div class="buttons resend">
          <SendButton isOff={isSending} onPress={resend}>
            Resend
          </SendButton>
          <span aria-live="polite">{result}</span>
        </div>
      )}
      <details onToggle={(event) => event.currentTarget.open && loadPayload()}>
        <summary>Payload</summary>
        <pre translate={false}>{payload}</pre>
      </details>
    </>
  );
}
