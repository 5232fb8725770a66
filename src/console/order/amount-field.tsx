/** The part of the refund dialog that takes the amount. It has no default, because a slip would refund that. */
import { useRef } from 'preact/hooks';
import { formatMoney } from '../../domain/money.ts';
import { toMajorUnits } from '../amount.ts';

interface AmountFieldProps {
  readonly currency: string;
  /** The most that can be refunded, in minor units. */
  readonly all: number;
  readonly text: string;
  readonly onChange: (text: string) => void;
}

export function AmountField({ currency, all, text, onChange }: AmountFieldProps) {
  const input = useRef<HTMLInputElement>(null);

  function fillInAll(): void {
    if (input.current === null) return;
    input.current.value = toMajorUnits(all, currency);
    // As after typing, the dialog then drops its error about the earlier amount.
    input.current.dispatchEvent(new Event('input', { bubbles: true }));
  }

  return (
    <div class="fields">
      <label>
        Amount ({currency})
        <input
          ref={input}
          required
          inputMode="decimal"
          autocomplete="off"
          value={text}
          onInput={(event) => onChange(event.currentTarget.value)}
        />
      </label>
      <button type="button" onClick={fillInAll}>
        Fill in all ({formatMoney(all, currency)})
      </button>
    </div>
  );
}
