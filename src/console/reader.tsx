/** Who reads the page: the operator of its token, under the name that they last gave in this tab. */
import type { Reader } from '../client/instructions.ts';
import { ORDER_LIMITS } from '../domain/limits.ts';
import { storedAs, useSessionState } from './session-state.ts';
import type { Tokens } from './tokens.tsx';

const STORED_AS = 'order-desk-name';

export const readerOf = ({ caller: { kind, name } }: Tokens): Reader | undefined =>
  kind === 'operator' ? { who: storedAs(STORED_AS, '').trim() || name, operator: name } : undefined;

/** The field `who`, which the API stores beside the name of the token. */
export function WhoField() {
  const [name, setName] = useSessionState(STORED_AS, '');
  return (
    <label>
      Your name (optional, not verified)
      <input
        name="who"
        maxLength={ORDER_LIMITS.whoLength}
        value={name}
        onInput={(event) => setName(event.currentTarget.value)}
      />
    </label>
  );
}
