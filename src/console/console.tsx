/** The support console: its frame, and which page it shows. */
import { render } from 'preact';
import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useState } from 'preact/hooks';
import { AttentionCount, AttentionPage, useAttention } from './attention.tsx';
import { PauseForm, PauseNotice, useCheckout } from './checkout.tsx';
import { Failure } from './labels.tsx';
import { OrderList } from './order-list.tsx';
import { OrderPage } from './order/order-page.tsx';
import { Playground } from './playground/playground.tsx';
import { LINKS, useRoute } from './route.ts';
import { API_BASE, shopOf } from './shop.ts';
import { callerText, canOperateAll, TokenForm, tokenOf, useSession } from './tokens.tsx';
import type { Tokens } from './tokens.tsx';
import { keepTextsTranslatable } from './translatable.ts';

function Console() {
  const session = useSession();
  const [isEditing, setEditing] = useState(false);
  const { tokens, rejections = '' } = session ?? {};
  const isSignedIn = tokens !== undefined;
  const hasForm = isEditing || !isSignedIn || rejections !== '';
  return (
    <>
      <header>
        <a class="brand" href={LINKS.orders()}>
          Order Saga <span class="quiet">Support console</span>
        </a>
        {isSignedIn && <DemoBadge token={tokenOf(tokens)} />}
        {isSignedIn && <span class="caller quiet">{callerText(tokens.caller)}</span>}
        <a href={`${API_BASE}/docs`}>API reference</a>
        {isSignedIn && (
          <span class="session">
            <button type="button" aria-expanded={hasForm} onClick={() => setEditing(!isEditing)}>
              Tokens
            </button>
            <button type="button" onClick={session?.signOut}>
              Sign out
            </button>
          </span>
        )}
      </header>
      <main>
        {session !== undefined && !isSignedIn && <h1>Sign in</h1>}
        <Failure text={rejections} />
        {session !== undefined && hasForm && (
          <TokenForm session={session} onDone={() => setEditing(false)} />
        )}
        {isSignedIn && <Pages tokens={tokens} />}
      </main>
    </>
  );
}

function Pages({ tokens }: { readonly tokens: Tokens }) {
  const route = useRoute();
  const attention = useAttention(tokenOf(tokens));
  const hasPlayground = usePlayground();
  const checkout = useCheckout(tokens.operator);
  const { pause, warning } = checkout.data ?? {};
  const [isPausing, setPausing] = useState(false);
  const canPause = canOperateAll(tokens) && !pause;
  // A colleague may pause first.
  useLayoutEffect(() => setPausing(false), [canPause]);
  const onSwitched = (): void => {
    setPausing(false);
    checkout.reload();
  };
  const view = route.page === 'order' ? route.orderId : route.page;
  useEffect(() => {
    scrollTo(0, 0);
    attention.reload();
  }, [view]);

  const tab = (href: string, isCurrent: boolean, label: ComponentChildren) => (
    <a href={href} aria-current={isCurrent ? 'page' : undefined}>
      {label}
    </a>
  );
  return (
    <>
      <nav aria-label="Pages">
        {tab(LINKS.orders(), route.page === 'orders' || route.page === 'order', 'Orders')}
        {tab(
          LINKS.attention,
          route.page === 'attention',
          <>
            Needs an operator <AttentionCount {...attention} />
          </>,
        )}
        {hasPlayground === true &&
          tokens.tenant !== '' &&
          !tokens.caller.readOnly &&
          tab(LINKS.playground(), route.page === 'playground', 'Playground')}
        {canPause && (
          <button type="button" aria-expanded={isPausing} onClick={() => setPausing(!isPausing)}>
            Pause checkout
          </button>
        )}
      </nav>
      {canPause && isPausing && <PauseForm token={tokens.operator} onDone={onSwitched} />}
      {pause && (
        <PauseNotice
          pause={pause}
          warning={warning}
          canResume={canOperateAll(tokens)}
          token={tokens.operator}
          onDone={onSwitched}
        />
      )}
      {route.page === 'orders' && <OrderList tokens={tokens} query={route.query} />}
      {route.page === 'order' && (
        <OrderPage key={route.orderId} orderId={route.orderId} tokens={tokens} />
      )}
      {route.page === 'attention' && <AttentionPage {...attention} />}
      {route.page === 'playground' && hasPlayground === true && (
        <Playground orderId={route.orderId} tokens={tokens} />
      )}
      {route.page === 'playground' && hasPlayground === false && (
        <h1>The playground needs FAULTS=on</h1>
      )}
    </>
  );
}

/** Whether the API runs with `FAULTS=on`. Undefined until the settings have loaded. */
function usePlayground(): boolean | undefined {
  const [isOn, setOn] = useState<boolean>();
  useEffect(() => {
    shopOf('')
      .request<{ readonly playground: boolean }>('/desk/settings')
      .then(
        ({ playground }) => setOn(playground),
        () => setOn(false),
      );
  }, []);
  return isOn;
}

keepTextsTranslatable();
const root = document.getElementById('console-root');
if (root !== null) render(<Console />, root);

/** Shows a badge if the payment service is the demo ledger, whose orders look paid. */
function DemoBadge({ token }: { readonly token: string }) {
  const [isDemo, setDemo] = useState(false);
  useEffect(() => {
    shopOf(token)
      .request<{ readonly demo: boolean | null }>('/desk/payments')
      .then(
        ({ demo }) => setDemo(demo === true),
        () => setDemo(false),
      );
  }, [token]);
  return isDemo ? <span class="badge busy">demo: no money moves</span> : null;
}
