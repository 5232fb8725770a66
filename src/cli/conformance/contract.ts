import type { OrderItem } from '../../domain/order.ts';
import type { Body } from '../../platform/downstream/response.ts';
import { trailingSlashOf } from '../../platform/downstream/shop-services.ts';

/** Describes a service's step and compensation: the requests to send, and the responses to expect. */
export interface Contract {
  readonly step: {
    readonly path: string;
    readonly body: Body;
    /** The fields that differ in a second valid request. */
    readonly otherBody: Body;
    /**
     * These fields are added to `otherBody` only under a new key, because a service may reject a currency before it
     * checks the key.
     */
    readonly otherCurrency?: Body;
    /** Fields that the service must accept even if it does not know them, and must not compare between repeats. */
    readonly extraFields?: Body;
    /** The fields that differ in each request that the service must reject. Empty if it rejects none. */
    readonly rejectedBodies: readonly Body[];
    /** The problem type that the worker treats as a rejection. Undefined if any type is accepted. */
    readonly rejectionProblem: string | undefined;
    /** Whether the worker requires the step key in the response. */
    readonly needsKey: boolean;
    /** The request fields that the response must repeat. The worker rejects a response in which they differ. */
    readonly echoedFields: readonly string[];
    /** Whether the worker rejects a 201 that reports an error, a failure or a wait. */
    readonly checksState?: boolean;
  };
  readonly compensation: {
    readonly path: string;
    /** The field that holds the step key, in the compensation's request and in the step's response. */
    readonly keyField: string;
    /** The `outcome` of the first compensation. Later ones return `repeatOutcome`. */
    readonly outcome: string;
    readonly repeatOutcome: string;
  };
  /** The path that lists the effects of `?orderId=`. Undefined if the service has no ledger. */
  readonly ledgerPath: string | undefined;
  /** The payment method that stays pending. Default `pm_requires_action`. */
  readonly pendingMethod?: string;
  /** What follows the order's ID in a step key. Default `step`. */
  readonly keyName?: string;
  /** The kind of service, if it is in ORDER_CHECKS or ORDER_STEPS. */
  readonly shopService?: ShopService;
}

const DEFAULT = { sku: 'DEFAULT', quantity: 1 };

/** The requests for an inventory service that has this item in stock. */
export const reservationsOf = (item: OrderItem) => ({
  body: { items: [item] },
  otherBody: { items: [{ ...item, quantity: item.quantity + 1 }] },
  rejectedBodies: [
    // The first item is in stock, so a service that reserves item by item leaves a partial reservation.
    { items: [item, { sku: 'SOLD-OUT', quantity: 1 }] },
    { items: [{ sku: 'NO-SUCH-SKU', quantity: 1 }] },
  ],
});

/** The contracts of the two bundled services. */
export const CONTRACTS = {
  payment: {
    step: {
      path: '/charges',
      body: { amount: 1000, currency: 'JPY', paymentMethod: 'pm_ok' },
      otherBody: { amount: 2000 },
      otherCurrency: { currency: 'EUR' },
      extraFields: { description: 'Conformance check', unknownField: true },
      rejectedBodies: [{ paymentMethod: 'pm_declined' }, { paymentMethod: 'pm_unknown' }],
      rejectionProblem: 'payment-declined',
      needsKey: true,
      echoedFields: ['amount'],
      checksState: true,
    },
    compensation: {
      path: '/refunds',
      keyField: 'chargeKey',
      outcome: 'refunded',
      repeatOutcome: 'already-refunded',
    },
    ledgerPath: '/ledger',
  },
  inventory: {
    step: {
      path: '/reservations',
      ...reservationsOf(DEFAULT),
      rejectionProblem: 'out-of-stock',
      needsKey: false,
      echoedFields: [],
      checksState: true,
    },
    compensation: {
      path: '/releases',
      keyField: 'reservationKey',
      outcome: 'released',
      repeatOutcome: 'already-released',
    },
    ledgerPath: '/ledger',
  },
} as const satisfies Readonly<Record<string, Contract>>;

/** A service in ORDER_CHECKS or in ORDER_STEPS. */
export type ShopService = 'check' | 'custom';

export const isShopService = (name: string): name is ShopService =>
  name === 'check' || name === 'custom';

/** The contract of the service at this URL, with paths from its origin. A check's compensation is never called. */
export function shopContract(service: ShopService, url: string): Contract {
  const path = new URL(url).pathname.replace(/\/+$/, '');
  return {
    shopService: service,
    step: {
      path: `${path}${trailingSlashOf(url)}`,
      body: {
        amount: 1000,
        currency: 'JPY',
        items: [DEFAULT],
        userId: 'conformance',
        reference: 'CHECK-1',
        metadata: { source: 'conformance' },
      },
      // What a repeat carries after a restore of the orders database has lost these fields.
      otherBody: { userId: null, reference: null, metadata: {} },
      rejectedBodies: [],
      rejectionProblem: 'order-rejected',
      needsKey: true,
      echoedFields: [],
    },
    compensation: {
      path: `${path}/compensations`,
      keyField: 'stepKey',
      outcome: 'compensated',
      repeatOutcome: 'already-compensated',
    },
    ledgerPath: undefined,
    keyName: `${service}#conformance`,
  };
}
