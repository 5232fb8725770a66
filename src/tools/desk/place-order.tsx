import type { TargetedEvent } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { LARGEST_AMOUNT, ORDER_LIMITS } from '../../domain/limits.js';
import { reasonOf } from '../../saga/common/index.js';
import { newKey } from '../api-client/http.js';
import type { Tokens } from './access.js';
import { Answers } from './answers.js';
import { EXPERIMENTS, setFault } from './experiments.js';
import type { Experiment } from './experiments.js';
import { useKept } from './kept.js';
import { isOpenAfter, isSame, placeOrder, placingOf, post, postAll } from './placing.js';
import type { Answered, Placing, Result, Sent } from './placing.js';
import { pressOnce, SendButton } from './send-button.js';

/** 30 answers: what was tried in the last minutes. */
const MAX_ANSWERS = 30;
const AT_ONCE = 20;
const FIRST_ORDER = { userId: 'user-1', amount: 1_000, currency: 'JPY' };

interface PlaceOrderProps {
  readonly tokens: Tokens;
  /** Whether the services can be told to fail. */
  readonly hasFaults: boolean;
  readonly onSelect: (orderId: string) => void;
  readonly onPlaced: () => void;
}

export function PlaceOrder({ tokens, hasFaults, onSelect, onPlaced }: PlaceOrderProps) {
  const form = useRef<HTMLFormElement>(null);
  const [last, keep] = useKept<Sent | undefined>('order-desk-sent', undefined);
  const [first] = useState({ ...FIRST_ORDER, ...last?.body });
  const [experiment, setExperiment] = useState<Experiment>(
    () => EXPERIMENTS.find(({ id }) => id === last?.experiment.id) ?? EXPERIMENTS[0],
  );
  const [answers, setAnswers] = useState<readonly Answered[]>([]);
  const [isBusy, setBusy] = useState(false);
  const [failure, setFailure] = useState('');
  const isOpen = last?.isOpen === true;

  const order = (): Readonly<Record<string, unknown>> => {
    const fields = new FormData(form.current ?? undefined);
    const text = (name: string): string => fields.get(name) as string;
    return { userId: text('userId'), amount: Number(text('amount')), currency: text('currency') };
  };
  const run = async (what: string, send: () => Promise<readonly Result[]>): Promise<void> => {
    setBusy(true);
    setFailure('');
    const begin = performance.now();
    const shown = location.hash;
    try {
      const results = await send();
      const tookMs = Math.round(performance.now() - begin);
      const answered = { id: newKey(), at: new Date(), what, results, tookMs };
      setAnswers((earlier) => [answered, ...earlier].slice(0, MAX_ANSWERS));
      const orderId = results.find((result) => result.orderId !== undefined)?.orderId;
      // Who has turned to another order meanwhile may be about to cancel it, or to write why.
      const isElsewhere =
        location.hash !== shown || document.querySelector('#order :focus') !== null;
      if (orderId !== undefined && !isElsewhere) onSelect(orderId);
      onPlaced();
    } catch (error) {
      setFailure(reasonOf(error));
    } finally {
      setBusy(false);
    }
  };
  /** Sends with the key kept from before: whatever is lost now, the next press asks with the same. */
  const sendKept = async (
    placing: Placing,
    send: () => Promise<readonly Result[]>,
  ): Promise<readonly Result[]> => {
    keep({ ...placing, isOpen: true });
    const results = await send();
    keep({ ...placing, isOpen: isOpenAfter(results, isOpen) });
    return results;
  };
  /** Only a final answer ends a key: who starts over before may buy twice. */
  const mayBegin = (): boolean => {
    if (isOpen) setFailure('It is not known yet whether the last order was placed. Send it again.');
    return !isOpen;
  };
  const again = (placing: Placing): void => {
    const ask = async () => [await placeOrder(tokens.operator, placing)];
    const repeat = async () => [await post(placing)];
    void run('Same key, same body', isOpen ? () => sendKept(placing, ask) : repeat);
  };
  const submit = (event: TargetedEvent<HTMLFormElement>): void => {
    event.preventDefault();
    const placing = placingOf(tokens.tenant, experiment, order());
    if (isOpen && isSame(placing, last)) {
      again(last);
      return;
    }
    if (!mayBegin()) return;
    void run(`New key · ${experiment.label}`, async () => {
      if (experiment.fault !== undefined) await setFault(tokens.operator, experiment.fault);
      return sendKept(placing, async () => [await placeOrder(tokens.operator, placing)]);
    });
  };
  const otherAmount = ({ body, ...placing }: Placing): void => {
    const other = { ...placing, body: { ...body, amount: Number(body['amount']) + 1 } };
    void run('Same key, other body', async () => [await post(other)]);
  };
  const many = (what: string, keyOf: (one: Placing) => string): void => {
    if (form.current?.reportValidity() !== true || !mayBegin()) return;
    const one = placingOf(
      tokens.tenant,
      experiment.fault === undefined ? experiment : EXPERIMENTS[0],
      order(),
    );
    const others = Array.from({ length: AT_ONCE - 1 }, () => ({ ...one, key: keyOf(one) }));
    void run(what, () => sendKept(one, () => postAll([one, ...others])));
  };

  return (
    <section class="panel" aria-labelledby="place-title">
      <h2 id="place-title">Place an order</h2>
      <form ref={form} onSubmit={submit} onKeyDown={pressOnce}>
        <div class="fields">
          <label>
            User
            <input
              name="userId"
              required
              maxLength={ORDER_LIMITS.userIdLength}
              defaultValue={first.userId}
            />
          </label>
          <label>
            Amount, minor units
            <input
              name="amount"
              type="number"
              inputMode="numeric"
              required
              min={1}
              max={LARGEST_AMOUNT}
              defaultValue={first.amount}
            />
          </label>
          <label>
            Currency
            <input name="currency" required pattern="[A-Za-z]{3}" defaultValue={first.currency} />
          </label>
        </div>
        <fieldset class="choices">
          <legend>What is to happen</legend>
          {EXPERIMENTS.filter(({ fault }) => hasFaults || fault === undefined).map((one) => (
            <label key={one.id}>
              <input
                type="radio"
                name="experiment"
                value={one.id}
                checked={one.id === experiment.id}
                onChange={() => setExperiment(one)}
              />
              {one.label}
            </label>
          ))}
        </fieldset>
        <p class="hint" aria-live="polite">
          {experiment.tells}
        </p>
        {!hasFaults && (
          <p class="hint">
            Lost answers, held calls and poison undos need FAULTS=on and the services that come with
            it.
          </p>
        )}
        <div class="buttons">
          <SendButton type="submit" class="primary" isOff={isBusy}>
            Place order
          </SendButton>
          <SendButton
            isOff={isBusy || last === undefined}
            onPress={() => last !== undefined && again(last)}
          >
            Send it again
          </SendButton>
          <SendButton
            isOff={isBusy || last === undefined}
            onPress={() => last !== undefined && otherAmount(last)}
          >
            Same key, other amount
          </SendButton>
          <SendButton
            isOff={isBusy}
            onPress={() => many(`One key, ${AT_ONCE} at once`, ({ key }) => key)}
          >
            One key, twenty at once
          </SendButton>
          <SendButton isOff={isBusy} onPress={() => many(`${AT_ONCE} keys at once`, newKey)}>
            Twenty orders at once
          </SendButton>
        </div>
        {last !== undefined && (
          <p class="hint">
            Idempotency-Key <code>{last.key}</code>
          </p>
        )}
      </form>
      <p class="failure" role="alert">
        {failure}
      </p>
      <Answers answers={answers} isBusy={isBusy} isOpen={isOpen} onSelect={onSelect} />
    </section>
  );
}
