import type { TargetedEvent } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { shopOf } from './shop.js';
import { useSessionState } from './session-state.js';

/** An empty string stands for no token. */
interface Entered {
  readonly tenant: string;
  readonly operator: string;
}

/** What `GET /caller` says about a token. */
interface Caller {
  readonly kind: 'tenant' | 'operator';
  readonly name: string;
  /** Null if the token sees all tenants. */
  readonly tenant: string | null;
  readonly readOnly: boolean;
}

export interface Tokens extends Entered {
  /** The owner of the token that acts. */
  readonly caller: Caller;
}

const KINDS = ['tenant', 'operator'] as const;

/** The public tokens of `npm start`. */
const DEFAULTS: Entered = { tenant: 'demo-token', operator: 'ops-token' };

/** The token for actions that both kinds allow. The name of an operator's token is recorded. */
export const tokenOf = ({ tenant, operator }: Entered): string => operator || tenant;

/** Whether the token can retry and resolve. */
export const canOperate = ({ caller }: Tokens): boolean =>
  caller.kind === 'operator' && !caller.readOnly;

/** A fault affects all tenants. */
export const canSetFaults = (tokens: Tokens): boolean =>
  canOperate(tokens) && tokens.caller.tenant === null;

export interface Session {
  readonly entered: Entered;
  /** The entered tokens without those that the API rejects. Undefined until they are checked. */
  readonly tokens: Tokens | undefined;
  readonly enter: (tokens: Entered) => void;
}

export function useSession(): Session {
  const [entered, enter] = useSessionState<Entered>('order-desk-tokens', DEFAULTS);
  const [checked, setChecked] = useState<{ readonly of: Entered; readonly tokens: Tokens }>();
  useEffect(() => {
    let isCurrent = true;
    void check(entered).then((tokens) => isCurrent && setChecked({ of: entered, tokens }));
    return () => {
      isCurrent = false;
    };
  }, [entered]);
  return { entered, tokens: checked?.of === entered ? checked.tokens : undefined, enter };
}

async function check(entered: Entered): Promise<Tokens> {
  const [tenant, operator] = await Promise.all(KINDS.map((kind) => callerOf(entered[kind], kind)));
  return {
    tenant: tenant ? entered.tenant : '',
    operator: operator ? entered.operator : '',
    caller: operator ?? tenant ?? unchecked('tenant'),
  };
}

/** @returns undefined for a rejected token. An outage says nothing about a token, so it is kept then. */
async function callerOf(token: string, kind: Caller['kind']): Promise<Caller | undefined> {
  if (!/^[!-~]+$/.test(token)) return undefined;
  const response = await shopOf(token)
    .rawRequest('/caller')
    .catch(() => undefined);
  if (response?.status === 401) return undefined;
  return response?.json['kind'] ? (response.json as unknown as Caller) : unchecked(kind);
}

/** The API still enforces the token's limits. */
const unchecked = (kind: Caller['kind']): Caller => ({
  kind,
  name: '(not checked)',
  tenant: kind === 'operator' ? null : '',
  readOnly: false,
});

/** Describes a caller, as in "Operator ana · only shop · read-only". */
export function callerText({ kind, name, tenant, readOnly }: Caller): string {
  if (kind === 'tenant') return `Tenant ${name}`;
  const limits = [tenant === null ? 'all tenants' : `only ${tenant}`, readOnly && 'read-only'];
  return [`Operator ${name}`, ...limits].filter(Boolean).join(' · ');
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
        Enter one or both. A tenant token sees its own orders. An operator token can also retry and
        resolve, unless it is read-only. With both, the console acts as the operator. The tokens are
        kept until you close this tab.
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
