import type { TargetedEvent } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { ORDER_LIMITS } from '../../domain/limits.ts';
import { newKey } from '../shop.ts';
import { reasonOf } from '../../util/reason-of.ts';
import { toMajorUnits, toMinorUnits } from '../amount.ts';
import { useSessionState } from '../session-state.ts';
import { Failure } from '../labels.tsx';
import { LINKS } from '../route.ts';
import { pressOnce, SendButton } from '../send-button.tsx';
import { canOperateAll } from '../tokens.tsx';
import type { Tokens } from '../tokens.tsx';
import { EXPERIMENTS } from './experiments.ts';
import { isOpenAfter, isSame, placeOrder, placingOf, post, postAll, prepare } from './placing.ts';
import type { Attempt, Placing, Result, Sent } from './placing.ts';
import { Responses } from './responses.tsx';

const MAX_ATTEMPTS = 30;
const AT_ONCE = 20;
/** The API fills these in only for the demo payment provider. */
const DEFAULTS = { items: [{ sku: 'DEFAULT', quantity: 1 }], paymentMethod: 'pm_ok' };
const FIRST_ORDER = { userId: 'user-1', amount: 4_500, currency: 'USD' };

export function PlaceOrder({ tokens }: { readonly tokens: Tokens }) {
  const form = useRef<HTMLFormElement>(null);
  const [last, keep] = useSessionState<Sent | undefined>('order-desk-sent', undefined);
  const [first] = useState({ ...FIRST_ORDER, ...last?.body });
  const hasFaults = canOperateAll(tokens);
  const offered = EXPERIMENTS.filter(({ fault }) => hasFaults || fault === undefined);
  const [chosenId, choose] = useState(last?.experiment.id);
  const experiment = offered.find(({ id }) => id === chosenId) ?? EXPERIMENTS[0];
  const [attempts, setAttempts] = useState<readonly Attempt[]>([]);
  const [isBusy, setBusy] = useState(false);
  const [failure, setFailure] = useState('');
  const isOpen = last?.isOpen === true;
  const isSingle = experiment.fault !== undefined;

  /** @returns undefined after it has shown what is wrong with the amount. */
  const readOrder = (): Readonly<Record<string, unknown>> | undefined => {
    const fields = new FormData(form.current ?? undefined);
    const text = (name: string): string => fields.get(name) as string;
    const currency = text('currency').toUpperCase();
    try {
      const amount = toMinorUnits(text('amount'), currency);
      return { ...DEFAULTS, userId: text('userId'), amount, currency };
    } catch (error) {
      setFailure(reasonOf(error));
      return undefined;
    }
  };
  const run = async (what: string, send: () => Promise<readonly Result[]>): Promise<void> => {
    setBusy(true);
    setFailure('');
    const begin = performance.now();
    const shown = location.hash;
    try {
      const results = await send();
      const tookMs = Math.round(performance.now() - begin);
      const attempt = { id: newKey(), at: new Date().toISOString(), what, results, tookMs };
      setAttempts((earlier) => [attempt, ...earlier].slice(0, MAX_ATTEMPTS));
      const orderId = results.find((result) => result.orderId !== undefined)?.orderId;
      // A late response must not take the user away from another page or an open dialog.
      const isElsewhere =
        location.hash !== shown || document.querySelector('dialog[open]') !== null;
      if (orderId !== undefined && !isElsewhere) location.hash = LINKS.playground(orderId);
    } catch (error) {
      setFailure(reasonOf(error));
    } finally {
      setBusy(false);
    }
  };
  /** Stores the key first, so that the next press repeats it if the response is lost. */
  const storeAndSend = async (
    placing: Placing,
    send: () => Promise<readonly Result[]>,
  ): Promise<readonly Result[]> => {
    keep({ ...placing, isOpen: true });
    const results = await send();
    keep({ ...placing, isOpen: isOpenAfter(results, isOpen) });
    return results;
  };
  /** A new key before a definite response could place the order twice. */
  const mayBegin = (): boolean => {
    if (isOpen) setFailure('It is not known yet whether the last order was placed. Send it again.');
    return !isOpen;
  };
  const again = (placing: Placing): void => {
    const ask = async () => [await placeOrder(placing)];
    const repeat = async () => [await post(placing)];
    void run('Same key, same body', isOpen ? () => storeAndSend(placing, ask) : repeat);
  };
  const submit = (event: TargetedEvent<HTMLFormElement>): void => {
    event.preventDefault();
    const order = readOrder();
    if (order === undefined) return;
    const placing = placingOf(tokens.tenant, experiment, order);
    if (isOpen && isSame(placing, last)) {
      again(last);
      return;
    }
    if (!mayBegin()) return;
    void run(`New key · ${experiment.label}`, async () => {
      await prepare(tokens.operator, placing);
      return storeAndSend(placing, async () => [await placeOrder(placing)]);
    });
  };
  const otherAmount = ({ body, ...placing }: Placing): void => {
    const other = { ...placing, body: { ...body, amount: Number(body['amount']) + 1 } };
    void run('Same key, other body', async () => [await post(other)]);
  };
  const many = (what: string, keyOf: (one: Placing) => string): void => {
    if (form.current?.reportValidity() !== true || !mayBegin()) return;
    const order = readOrder();
    if (order === undefined) return;
    const one = placingOf(tokens.tenant, experiment, order);
    const others = Array.from({ length: AT_ONCE - 1 }, () => ({ ...one, key: keyOf(one) }));
    void run(what, () => storeAndSend(one, () => postAll([one, ...others])));
  };

  return (
    <section class="card" aria-labelledby="place-title">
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
            Amount
            <input
              name="amount"
              inputMode="decimal"
              required
              defaultValue={toMajorUnits(first.amount, first.currency)}
            />
          </label>
          <label>
            Currency
            <input name="currency" required pattern="[A-Za-z]{3}" defaultValue={first.currency} />
          </label>
        </div>
        <fieldset class="choices">
          <legend>Scenario</legend>
          {offered.map((one) => (
            <label key={one.id} class="choice">
              <input
                type="radio"
                name="experiment"
                value={one.id}
                checked={one.id === experiment.id}
                onChange={() => choose(one.id)}
              />
              {one.label}
            </label>
          ))}
        </fieldset>
        <p class="quiet" aria-live="polite">
          {experiment.description}
        </p>
        {!hasFaults && (
          <p class="quiet">
            The scenarios that inject faults need an operator token without limits.
          </p>
        )}
        <div class="buttons sends">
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
            isOff={isBusy || isSingle}
            onPress={() => many(`One key, ${AT_ONCE} at once`, ({ key }) => key)}
          >
            One key, twenty at once
          </SendButton>
          <SendButton
            isOff={isBusy || isSingle}
            onPress={() => many(`${AT_ONCE} keys at once`, newKey)}
          >
            Twenty orders at once
          </SendButton>
        </div>
        {isSingle && <p class="quiet">{experiment.label} is for one order at a time.</p>}
        {last !== undefined && (
          <p class="quiet">
            Idempotency-Key <code translate={false}>{last.key}</code>
          </p>
        )}
      </form>
      <Failure text={failure} />
      <Responses attempts={attempts} isBusy={isBusy} isOpen={isOpen} />
    </section>
  );
}
