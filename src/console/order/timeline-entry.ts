/** The form of a timeline's entries. */
import type { DeliveryDocument } from '../documents.ts';

export type Tone = 'good' | 'bad' | 'busy' | 'calm';

/** An entry's values, by label. Those without a value are not shown. */
export type EntryFacts = Readonly<Record<string, string | number | null | undefined>>;

export interface Entry {
  /** ISO 8601. Some stored steps have no times. */
  readonly at: string | undefined;
  readonly title: string;
  readonly tone: Tone;
  /** The money that has moved, with its sign. */
  readonly amount?: string;
  readonly facts?: EntryFacts;
  /** Keys, IDs and raw errors. They are folded away. */
  readonly details?: EntryFacts;
  /** A delivery whose last attempt has failed. */
  readonly failed?: DeliveryDocument;
  /** What a movement of the same event would have, so that both share this entry. */
  readonly event?: string;
  /** Its place in the timeline, in milliseconds. */
  readonly sortKey?: number;
}

/** Only the token is verified. Anyone can type any `who`, and it defaults to the token's name. */
export function actorOf(
  { who, operator }: { who?: string | null; operator?: string | null },
  withoutOperator: string,
): EntryFacts {
  return {
    By: operator ? `Operator token ${operator}` : withoutOperator,
    'Typed name': who && who !== operator ? `“${who}” (not verified)` : undefined,
  };
}
