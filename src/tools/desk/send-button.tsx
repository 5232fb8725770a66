import type { ComponentChildren } from 'preact';

interface SendButtonProps {
  readonly type?: 'submit';
  readonly class?: string;
  /** It then takes no press and keeps the focus: a disabled one sends the keyboard back to the top of the page. */
  readonly isOff: boolean;
  readonly onPress?: () => void;
  readonly children: ComponentChildren;
}

/** A button whose press has an effect at the API: the second click of a double click is none of its own. */
export function SendButton(props: SendButtonProps) {
  const { type = 'button', isOff, onPress, children } = props;
  return (
    <button
      type={type}
      class={props.class}
      aria-disabled={isOff}
      onClick={(event) => {
        if (isOff || event.detail > 1) event.preventDefault();
        else onPress?.();
      }}
    >
      {children}
    </button>
  );
}

/** For a form: a key that is held down presses once. */
export function pressOnce(event: KeyboardEvent): void {
  if (event.repeat && event.key === 'Enter') event.preventDefault();
}
