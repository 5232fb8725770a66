import { useRef, useState } from 'preact/hooks';
import { ORDER_LIMITS } from '../../domain/limits.js';
import { reasonOf } from '../../saga/common/index.js';
import type { Intervention, StepRecord } from '../../saga/common/index.js';
import { labelsOf } from '../../workflows/order-saga.js';
import { actorOf, money, timeOf } from '../api-client/order.js';
import type { OrderDocument } from '../api-client/order.js';
import { need } from './api.js';
import { pressOnce, SendButton } from './send-button.js';

interface UndoFormProps {
  readonly order: OrderDocument;
  readonly step: StepRecord;
  /** An operator's. */
  readonly token: string;
}

/** What was sent, and how many words of operators the order had then. */
interface Said {
  readonly text: string;
  readonly known: number;
}

/** What a person can say about an undo that is stuck. */
export function UndoForm({ order, step, token }: UndoFormProps) {
  const form = useRef<HTMLFormElement>(null);
  const [said, setSaid] = useState<Said>();
  const [isSending, setSending] = useState(false);
  const [failure, setFailure] = useState('');
  const undo = labelsOf(step.name).compensate;
  const { interventions = [] } = step;
  const last = interventions.at(-1);

  // Never by Enter in a field: which of the two a person means, only a button tells.
  const send = async (action: Intervention['action']): Promise<void> => {
    if (form.current?.reportValidity() !== true) return;
    const fields = new FormData(form.current);
    const text = (name: string): string => (fields.get(name) as string).trim();
    const who = text('who');
    const body = { step: step.name, why: text('why'), ...(who === '' ? {} : { who }) };
    setFailure('');
    setSending(true);
    try {
      await need(`/orders/${order.orderId}/undo/${action}`, { method: 'POST', token, body });
      setSaid({ text: `The ${action} was taken.`, known: interventions.length });
    } catch (error) {
      setFailure(reasonOf(error));
    } finally {
      setSending(false);
    }
  };
  const news =
    said?.known === interventions.length
      ? said.text
      : last &&
        `${actorOf(last)} said ${last.action} at ${timeOf(last.at)}: the undo is still stuck.`;
  return (
    <form ref={form} class="undo" onKeyDown={pressOnce} aria-labelledby={`undo-${step.name}`}>
      <h3 id={`undo-${step.name}`}>
        {undo} of {money(order.amount, order.currency)} is stuck: a person has to say how it goes on
      </h3>
      <p>
        <strong>Retry</strong> tries it once more, when the service is repaired.{' '}
        <strong>Resolve</strong> ends it without another try: first, when you will pay by other
        means.
      </p>
      <div class="fields">
        <label>
          Who (the token’s name where empty)
          <input name="who" maxLength={ORDER_LIMITS.whoLength} autocomplete="off" />
        </label>
        <label class="grow">
          Why, for the auditor
          <input name="why" required maxLength={ORDER_LIMITS.whyLength} autocomplete="off" />
        </label>
      </div>
      <div class="buttons">
        <SendButton class="primary" isOff={isSending} onPress={() => void send('retry')}>
          Retry the undo
        </SendButton>
        <SendButton isOff={isSending} onPress={() => void send('resolve')}>
          Resolve: to be settled by hand
        </SendButton>
      </div>
      <p role="status">{isSending ? 'Sending …' : news}</p>
      <p class="failure" role="alert">
        {failure}
      </p>
    </form>
  );
}
