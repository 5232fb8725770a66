import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { ORDER_LIMITS } from '../../domain/limits.js';
import { reasonOf } from '../../util/reason-of.js';
import { Failure } from '../labels.js';
import { pressOnce, SendButton } from '../send-button.js';

/** The props of every dialog. */
export interface DialogProps {
  readonly token: string;
  /** @param notice what happened, if the action was carried out. */
  readonly onClose: (notice?: string) => void;
}

/** Reads a text field of the form. It returns undefined for an empty one, which JSON then leaves out. */
export type Field = (name: string) => string | undefined;

interface ConfirmDialogProps extends Pick<DialogProps, 'onClose'> {
  readonly title: string;
  /** The label of the confirm button. Without one, the dialog can only be closed. */
  readonly confirm: string | undefined;
  /** @returns the notice. @throws Error whose message the dialog shows. */
  readonly send: (field: Field) => Promise<string>;
  readonly children: ComponentChildren;
}

/** Asks before an action, and sends one request at a time. */
export function ConfirmDialog({ title, confirm, send, onClose, children }: ConfirmDialogProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  // State changes only with the next render, and two submits may come before that.
  const inFlight = useRef(false);
  const [isSending, setSending] = useState(false);
  const [failure, setFailure] = useState('');
  useLayoutEffect(() => dialog.current?.showModal(), []);

  async function submit(form: HTMLFormElement): Promise<void> {
    if (inFlight.current || confirm === undefined) return;
    const fields = new FormData(form);
    inFlight.current = true;
    setSending(true);
    setFailure('');
    try {
      const notice = await send((name) => (fields.get(name) as string | null)?.trim() || undefined);
      dialog.current?.close(notice);
    } catch (error) {
      setFailure(reasonOf(error));
      inFlight.current = false;
      setSending(false);
    }
  }

  return (
    <dialog
      ref={dialog}
      aria-labelledby="dialog-title"
      onCancel={(event) => inFlight.current && event.preventDefault()}
      onClose={(event) => onClose(event.currentTarget.returnValue || undefined)}
    >
      <form
        onKeyDown={pressOnce}
        onInput={() => setFailure('')}
        onSubmit={(event) => {
          event.preventDefault();
          void submit(event.currentTarget);
        }}
      >
        <h2 id="dialog-title">{title}</h2>
        {children}
        <Failure text={failure} />
        <div class="buttons end">
          <SendButton isOff={isSending} onPress={() => dialog.current?.close()}>
            Close
          </SendButton>
          {confirm !== undefined && (
            <SendButton type="submit" class="primary" isOff={isSending}>
              {isSending ? 'Sending…' : confirm}
            </SendButton>
          )}
        </div>
      </form>
    </dialog>
  );
}

/** The field `who`, which the API stores beside the name of the token. */
export function WhoField({ value = '' }: { readonly value?: string | undefined }) {
  return (
    <label>
      Your name (optional, not verified)
      <input name="who" maxLength={ORDER_LIMITS.whoLength} defaultValue={value} />
    </label>
  );
}
