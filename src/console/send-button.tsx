import type { ComponentChildren } from 'preact';

interface SendButtonProps {
  readonly type?: 'submit';
  readonly class?: string;
  /** The button then ignores presses. Unlike a disabled one, it keeps the keyboard's focus. */
  readonly isOff: boolean;
  readonly onPress?: () => void;
  readonly children: ComponentChildren;
}

/** A button that changes something. It ignores the second click of a double click, and the repeats of a held Enter. */
export function SendButton(props: SendButtonProps) {
  const { type = 'button', isOff, onPress, children } = props;
  return (
    <button
      type={type}
      class={props.class}
      aria-disabled={isOff}
      onKeyDown={pressOnce}
      onClick={(event) => {
        if (isOff || event.detail > 1) event.preventDefault();
        else onPress?.();
      }}
    >
      {children}
    </button>
  );
}

/** Makes a form or a button act only once while Enter is held down. */
export function pressOnce(event: KeyboardEvent): void {
  if (event.repeat && event.key === 'Enter') event.preventDefault();
}
