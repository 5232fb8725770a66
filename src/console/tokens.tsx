import type { TargetedEvent } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { call } from './api.js';
import { useSessionState } from './session-state.js';

/** An empty string stands for no token. */
export interface Tokens {
  readonly tenant: string;
  readonly operator: string;
}

const KINDS = ['tenant', 'operator'] as const;

/** The public tokens of `npm start`. */
const DEFAULTS: Tokens = { tenant: 'demo-token', operator: 'ops-token' };

/** The token for actions that both kinds allow. An operator's token sees all tenants, and its name is recorded. */
export const tokenOf = ({ tenant, operator }: Tokens): string => operator || tenant;

export interface Session {
  readonly entered: Tokens;
  /** The entered tokens without those that the API rejects. Undefined until they are checked. */
  readonly tokens: Tokens | undefined;
  readonly enter: (tokens: Tokens) => void;
}

export function useSession(): Session {
  const [entered, enter] = useSessionState<Tokens>('order-desk-tokens', DEFAULTS);
  const [checked, setChecked] = useState<{ readonly of: Tokens; readonly tokens: Tokens }>();
  useEffect(() => {
    let isCurrent = true;
    void Promise.all([unlessRejected(entered.tenant), unlessRejected(entered.operator)]).then(
      ([tenant, operator]) =>
        isCurrent && setChecked({ of: entered, tokens: { tenant, operator } }),
    );
    return () => {
      isCurrent = false;
    };
  }, [entered]);
  return { entered, tokens: checked?.of === entered ? checked.tokens : undefined, enter };
}

/** An outage says nothing about a token, so the token is kept then. */
async function unlessRejected(token: string): Promise<string> {
  if (!/^[!-~]+$/.test(token)) return '';
  const response = await call('/orders?limit=1', { token }).catch(() => undefined);
  return response?.status === 401 ? '' : token;
}

interface TokenFormProps {
  readonly session: Session;
  readonly onDone: () => void;
}

export function TokenForm({ session: { entered, enter }, onDone }: TokenFormProps) {
  const submit = (event: TargetedEvent<HTMLFormElement>): void => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget);
    const text = (name: string): string => (fields.get(name) as string).trim();
    enter({ tenant: text('tenant'), operator: text('operator') });
    onDone();
  };
  return (
    <form class="card" onSubmit={submit} aria-labelledby="tokens-title">
      <h2 id="tokens-title">Tokens</h2>
      <p class="quiet">
        Enter one or both. A tenant token sees its own orders. An operator token sees all tenants,
        and can retry and resolve. The tokens are kept until you close this tab.
      </p>
      <div class="fields">
        <label>
          Tenant token
          <input name="tenant" type="password" defaultValue={entered.tenant} autocomplete="off" />
        </label>
        <label>
          Operator token
          <input
            name="operator"
            type="password"
            defaultValue={entered.operator}
            autocomplete="off"
          />
        </label>
        <button type="submit" class="primary">
          Save tokens
        </button>
      </div>
    </form>
  );
}

/** Names the rejected tokens. A default that does not fit this installation is not reported. */
export function rejections({ entered, tokens }: Session): string {
  return KINDS.filter(
    (kind) => tokens?.[kind] === '' && !['', DEFAULTS[kind]].includes(entered[kind]),
  )
    .map((kind) => `The API rejected the ${kind} token.`)
    .join(' ');
}
