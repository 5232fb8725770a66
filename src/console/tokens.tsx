import type { TargetedEvent } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { onRejectedToken, shopOf } from './shop.ts';
import { endSession, useSessionState } from './session-state.ts';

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
const STORED_AS = 'order-desk-tokens';

/** The public tokens of `npm start`. */
const DEMO: Entered = { tenant: 'demo-token', operator: 'ops-token' };
const NONE: Entered = { tenant: '', operator: '' };

/** The token for actions that both kinds allow. The name of an operator's token is recorded. */
export const tokenOf = ({ tenant, operator }: Entered): string => operator || tenant;

/** Whether the token can retry and resolve. */
export const canOperate = ({ caller }: Tokens): boolean =>
  caller.kind === 'operator' && !caller.readOnly;

/** Whether the token can do what affects all tenants, such as a pause or a fault. */
export const canOperateAll = (tokens: Tokens): boolean =>
  canOperate(tokens) && tokens.caller.tenant === null;

export interface Session {
  /** The accepted tokens. Undefined if there are none. */
  readonly tokens: Tokens | undefined;
  /** What the form begins with. It never holds a rejected token. */
  readonly prefilled: Entered;
  /** Names the tokens that the user has entered and the API rejects. Empty if there are none. */
  readonly rejections: string;
  readonly enter: (tokens: Entered) => void;
  readonly signOut: () => void;
}

/** The owners of the tokens that the API accepts, by token. */
type Callers = ReadonlyMap<string, Caller>;

/** A new tab signs in with the demo tokens, if they work. @returns undefined until the tokens are checked. */
export function useSession(): Session | undefined {
  const [entered, enter] = useSessionState<Entered | null>(STORED_AS, null);
  const isSignedOut = entered !== null && tokenOf(entered) === '';
  const candidates = entered === null || isSignedOut ? DEMO : entered;
  const callers = useCallers(candidates);
  if (callers === undefined) return undefined;

  const ifAccepted = (token: string): string => (callers.has(token) ? token : '');
  const accepted = {
    tenant: ifAccepted(candidates.tenant),
    operator: ifAccepted(candidates.operator),
  };
  const caller = isSignedOut ? undefined : callers.get(tokenOf(accepted));
  return {
    tokens: caller && { ...accepted, caller },
    prefilled: accepted,
    rejections: KINDS.filter((kind) => entered?.[kind] && accepted[kind] === '')
      .map((kind) => `The API rejected the ${kind} token.`)
      .join(' '),
    enter,
    signOut() {
      enter(NONE);
      // Stored requests hold tokens and customers' data too.
      endSession(STORED_AS);
    },
  };
}

/** Checks the tokens, and drops one as soon as any request finds it revoked. */
function useCallers(tokens: Entered): Callers | undefined {
  const [checked, setChecked] = useState<{ readonly of: Entered; readonly callers: Callers }>();
  useEffect(() => {
    let isCurrent = true;
    void check(tokens).then((callers) => isCurrent && setChecked({ of: tokens, callers }));
    const stopListening = onRejectedToken((token) =>
      setChecked((last) => last && { ...last, callers: without(last.callers, token) }),
    );
    return () => {
      isCurrent = false;
      stopListening();
    };
  }, [tokens]);
  return checked?.of === tokens ? checked.callers : undefined;
}

const without = (callers: Callers, token: string): Callers =>
  new Map([...callers].filter(([other]) => other !== token));

async function check(tokens: Entered): Promise<Callers> {
  const callers = new Map<string, Caller>();
  await Promise.all(
    KINDS.map(async (kind) => {
      const caller = await callerOf(tokens[kind], kind);
      if (caller !== undefined) callers.set(tokens[kind], caller);
    }),
  );
  return callers;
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

export function TokenForm({ session: { prefilled, enter }, onDone }: TokenFormProps) {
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
        kept until you sign out or close this tab.
      </p>
      <div class="fields">
        <TokenField label="Tenant token" name="tenant" token={prefilled.tenant} />
        <TokenField label="Operator token" name="operator" token={prefilled.operator} />
        <button type="submit" class="primary">
          Save tokens
        </button>
      </div>
    </form>
  );
}

interface TokenFieldProps {
  readonly label: string;
  readonly name: Caller['kind'];
  readonly token: string;
}

/** Nobody can edit a masked token, so whatever is typed or pasted replaces it. */
function TokenField({ label, name, token }: TokenFieldProps) {
  const selectAll = ({ currentTarget }: TargetedEvent<HTMLInputElement>): void =>
    currentTarget.select();
  return (
    <label>
      {label}
      <input
        name={name}
        type="password"
        defaultValue={token}
        autocomplete="off"
        onFocus={selectAll}
        onClick={selectAll}
      />
    </label>
  );
}
