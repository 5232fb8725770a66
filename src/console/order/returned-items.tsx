/** The part of the refund dialog that chooses the units that go back into stock. */
import { useState } from 'preact/hooks';
import type { OrderDocument } from '../documents.ts';
import { Verbatim } from '../labels.tsx';

type Items = OrderDocument['items'];

interface ReturnedItemsProps {
  /** The units that are still out. */
  readonly returnable: Items;
  readonly chosen: Items;
  readonly onChange: (chosen: Items) => void;
}

export const unitsOf = (items: Items, sku?: string): number =>
  items.reduce((sum, item) => sum + ((sku ?? item.sku) === item.sku ? item.quantity : 0), 0);

export const itemCount = (items: Items): string =>
  `${unitsOf(items)} ${unitsOf(items) === 1 ? 'item' : 'items'}`;

export function ReturnedItems({ returnable, chosen, onChange }: ReturnedItemsProps) {
  // A default that followed the choice would overwrite a field that has just been emptied.
  const [initial] = useState(chosen);
  const choose = (sku: string, quantity: number): void =>
    onChange([
      ...chosen.filter((item) => item.sku !== sku),
      ...(quantity > 0 ? [{ sku, quantity }] : []),
    ]);
  return (
    <fieldset class="units">
      <legend>Units that came back</legend>
      {returnable.map(({ sku, quantity }) => (
        <label key={sku}>
          <Verbatim>{sku}</Verbatim>
          <input
            type="number"
            inputMode="numeric"
            min={0}
            max={quantity}
            defaultValue={unitsOf(initial, sku)}
            onInput={(event) => choose(sku, event.currentTarget.valueAsNumber)}
          />
          <span class="quiet">of {quantity}</span>
        </label>
      ))}
    </fieldset>
  );
}
