import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { OrderSagaError } from '../../client/index.ts';
import type { Reader } from '../../client/instructions.ts';
import { ORDER_LIMITS } from '../../domain/limits.ts';
import { moneyStatement } from '../../domain/money-words/money-statement.ts';
import { Failure } from '../labels.tsx';
import { pressOnce, SendButton } from '../send-button.tsx';
import { failureText } from './failure-text.ts';
import type { OrderDetails } from './use-order.ts';

/** Says what has come of an action that is not about money. The page asks again whenever the order changes. */
export type Result = (details: OrderDetails) => string;

const NO_NOTICE: Result = () => '';

/** The props of every dialog. */
export interface DialogProps {
  readonly token: string;
  /** Reads the name that the user has typed by now. */
  readonly reader: () => Reader | undefined;
  /** The order as the page shows it now. */
  readonly details: OrderDetails;
  readonly read: () => Promise<OrderDetails>;
  /** @param result is given if the action was carried out. */
  readonly onClose: (result?: Result) => void;
}

/** Reads a text field of the form. It returns undefined for an empty one, which JSON then leaves out. */
export type Field = (name: string) => string | undefined;

interface ConfirmDialogProps extends DialogProps {
  readonly title: string;
  /** The label of the confirm button. */
  readonly confirm: string;
  /** What the user's decision rests on. If that changes, the dialog asks again. */
  readonly factsOf?: (details: OrderDetails) => unknown;
  /** Whether those facts had changed before the dialog opened. */
  readonly isOutdated?: boolean;
  /** Why the action is not possible, if it is not. The dialog then says only that. */
  readonly obstacleOf: (details: OrderDetails) => string | undefined;
  /** An action on money has no result, because the order's cards show it. @throws Error that the dialog shows. */
  readonly send: (field: Field) => Promise<Result> | Promise<void>;
  readonly children: ComponentChildren;
}

/** Asks before an action. It reads the order once more, and sends the request only if the user has seen those facts. */
export function ConfirmDialog(props: ConfirmDialogProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  const result = useRef<Result>(undefined);
  // State changes only with the next render, and two submits may come before that.
  const inFlight = useRef(false);
  const hasFirstClick = useRef(false);
  // The request itself changes the order, so the dialog shows what was confirmed until the response.
  const [confirmed, setConfirmed] = useState<ConfirmDialogProps>();
  const [failure, setFailure] = useState('');
  useLayoutEffect(() => dialog.current?.showModal(), []);

  const { details, read, title, confirm, factsOf, obstacleOf, send, children } = confirmed ?? props;
  const isSending = confirmed !== undefined;
  const obstacle = obstacleOf(details);
  const facts = JSON.stringify(factsOf?.(details));
  const [firstFacts] = useState(facts);
  const hasChanged = facts !== firstFacts || (confirmed ?? props).isOutdated;

  // If this read fails, the page's next poll says so.
  const catchUp = (): Promise<unknown> => read().catch(() => undefined);

  /** A double click on the button that opens the dialog ends on whatever has appeared under the pointer. */
  function ignoreOpeningClick(event: MouseEvent): void {
    if (event.detail === 1) hasFirstClick.current = true;
    if (event.detail > 1 && !hasFirstClick.current) {
      event.preventDefault();
      event.stopPropagation();
    }
  }

  async function submit(form: HTMLFormElement): Promise<void> {
    if (inFlight.current || obstacle !== undefined) return;
    const fields = new FormData(form);
    inFlight.current = true;
    setConfirmed(props);
    setFailure('');
    try {
      const now = await read();
      if (obstacleOf(now) !== undefined || JSON.stringify(factsOf?.(now)) !== facts)
        throw new Error('Nothing was sent, because the order has changed.');
      const field: Field = (name) => (fields.get(name) as string | null)?.trim() || undefined;
      result.current = (await send(field)) ?? NO_NOTICE;
      await catchUp();
      dialog.current?.close();
    } catch (error) {
      // After a lost race, the order says who has won it.
      if (error instanceof OrderSagaError) await catchUp();
      setFailure(failureText(error));
      inFlight.current = false;
      setConfirmed(undefined);
    }
  }

  return (
    <dialog
      ref={dialog}
      aria-labelledby="dialog-title"
      onMouseDownCapture={ignoreOpeningClick}
      onClickCapture={ignoreOpeningClick}
      onCancel={(event) => inFlight.current && event.preventDefault()}
      onClose={() => props.onClose(result.current)}
    >
      <form
        onKeyDown={pressOnce}
        onInput={() => setFailure('')}
        onSubmit={(event) => {
          event.preventDefault();
          void submit(event.currentTarget);
        }}
      >
        {/* On a field or a button, a second press of the key that opened the dialog would act. */}
        <h2 id="dialog-title" tabIndex={-1} autofocus>
          {title}
        </h2>
        <p class="notice" role="status">
          {obstacle}
        </p>
        {obstacle === undefined && (
          <>
            {children}
            {hasChanged && <ChangeCheck key={facts} details={details} />}
            <Failure text={failure} />
          </>
        )}
        <div class="buttons end">
          <SendButton isOff={isSending} onPress={() => dialog.current?.close()}>
            Close
          </SendButton>
          {obstacle === undefined && (
            <SendButton type="submit" class="primary" isOff={isSending}>
              {isSending ? 'Sending…' : confirm}
            </SendButton>
          )}
        </div>
      </form>
    </dialog>
  );
}

/** A change can appear just before a press, so a second press alone does not prove that the user has seen it. */
function ChangeCheck({ details: { order, refunds } }: Pick<DialogProps, 'details'>) {
  return (
    <div class="card stuck" role="alert">
      <p>
        <strong>The order has changed since you began.</strong>
      </p>
      <p>It now says: {moneyStatement(order, refunds)}.</p>
      <label class="choice">
        <input type="checkbox" required />I have checked the details above again
      </label>
    </div>
  );
}

/** The field `why` of an operator's action. */
export function ReasonField() {
  return (
    <label>
      Reason
      <input
        name="why"
        required
        pattern=".*\S.*"
        maxLength={ORDER_LIMITS.whyLength}
        autocomplete="off"
      />
    </label>
  );
}
