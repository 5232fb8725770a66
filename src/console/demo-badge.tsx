import { useEffect, useState } from 'preact/hooks';
import { shopOf } from './shop.js';

/** Shown if the payment service is the demo ledger, whose orders look paid. */
export function DemoBadge({ token }: { readonly token: string }) {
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
