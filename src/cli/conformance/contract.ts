import type { Body } from '../../platform/downstream/response.js';

/** What a service is asked for, and how it answers: enough to tell whether a saga can rest on it. */
export interface Contract {
  readonly forward: {
    readonly path: string;
    readonly body: Body;
    /** What another request, as good as the first, has instead. */
    readonly otherBody: Body;
    /** What that one has as well where its key is new: a service may refuse it, and then does not look at the key. */
    readonly otherCurrency?: Body;
    /** What each request that the service says no to has instead; none where it never does. */
    readonly refusedBodies: readonly Body[];
    /** The problem that the worker takes for a no; undefined where any will do. */
    readonly refusal: string | undefined;
    /** Whether an answer that does not name its key is none to the worker. */
    readonly needsKey: boolean;
    /** The members of the body that the answer has too: the worker takes no other for its own. */
    readonly repeats: readonly string[];
  };
  readonly undo: {
    readonly path: string;
    /** The member that names the forward key, in the forward answer too. */
    readonly keyMember: string;
    /** The `outcome` of the call that undid, and of each that came later. */
    readonly undone: string;
    readonly alreadyUndone: string;
  };
  /** An address that lists the effects of `?orderId=`; undefined where there is none to look at. */
  readonly ledgerPath: string | undefined;
  /** The payment method that stays pending. Default `pm_requires_action`. */
  readonly pendingMethod?: string;
}

const DEFAULT = { sku: 'DEFAULT', quantity: 1 };

/** The contracts of the two services that come with the product. */
export const CONTRACTS = {
  payment: {
    forward: {
      path: '/charges',
      body: { amount: 1000, currency: 'JPY', paymentMethod: 'pm_ok' },
      otherBody: { amount: 2000 },
      otherCurrency: { currency: 'EUR' },
      refusedBodies: [{ paymentMethod: 'pm_declined' }, { paymentMethod: 'pm_unknown' }],
      refusal: 'payment-declined',
      needsKey: true,
      repeats: ['amount'],
    },
    undo: {
      path: '/refunds',
      keyMember: 'chargeKey',
      undone: 'refunded',
      alreadyUndone: 'already-refunded',
    },
    ledgerPath: '/ledger',
  },
  inventory: {
    forward: {
      path: '/reservations',
      body: { items: [DEFAULT] },
      otherBody: { items: [{ ...DEFAULT, quantity: 2 }] },
      refusedBodies: [
        // The first is there: who reserves line by line has taken it when the second is missing.
        { items: [DEFAULT, { sku: 'SOLD-OUT', quantity: 1 }] },
        { items: [{ sku: 'NO-SUCH-SKU', quantity: 1 }] },
      ],
      refusal: 'out-of-stock',
      needsKey: false,
      repeats: [],
    },
    undo: {
      path: '/releases',
      keyMember: 'reservationKey',
      undone: 'released',
      alreadyUndone: 'already-released',
    },
    ledgerPath: '/ledger',
  },
} as const satisfies Readonly<Record<string, Contract>>;
