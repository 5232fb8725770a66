import assert from 'node:assert/strict';
import { timelineOf } from '../../src/console/order/timeline.ts';
import type { OrderDocument, RefundDocument, StepDocument } from '../../src/orders/documents.ts';
import { defineSaga } from '../../src/saga/model/index.ts';
import type { StepLabels } from '../../src/saga/model/index.ts';
import { orderSaga } from '../../src/workflows/order-saga.ts';

const COURIER = { run: 'bookCourier', compensate: 'cancelCourier' } as const;

type CourierStep = typeof COURIER & { labels?: StepLabels; each?: () => string[] };
type CourierActivities = Record<'bookCourier' | 'cancelCourier', () => Promise<void>>;

const at = (second: number): string => new Date(second * 1_000).toISOString();

const step = (name: string, fields: Partial<StepDocument>): StepDocument => ({
  name,
  key: name,
  state: 'done',
  compensationKey: `comp:${name}`,
  compensationState: 'none',
  ...fields,
});

const order = (status: OrderDocument['status'], steps: OrderDocument['steps']): OrderDocument =>
  ({
    status,
    steps,
    reason: null,
    cancelRequest: null,
    createdAt: at(0),
    updatedAt: at(10),
  }) as OrderDocument;

const oldestFirst = (...given: Parameters<typeof timelineOf>): string[] =>
  timelineOf(...given)
    .map(({ title }) => title)
    .reverse();

/** The titles of a compensated step and of its compensation, in a fork that declares these steps. */
function titlesInFork(name: string, steps: Record<string, CourierStep>): string[] {
  const fork = defineSaga<object, CourierActivities>()({ workflow: 'a', repair: 'b', steps });
  Object.assign(orderSaga.steps, fork.steps);
  try {
    const compensated = step(name, { compensationState: 'done' });
    return oldestFirst(order('cancelled', [compensated]), [], [], []).slice(1, 3);
  } finally {
    for (const added of Object.keys(steps)) Reflect.deleteProperty(orderSaga.steps, added);
  }
}

describe('the console’s timeline', () => {
  const labels = { run: 'Book', compensate: 'Cancel' };
  const each = () => ['P-1'];
  for (const [what, name, steps, run, compensation] of [
    [
      'a fork’s step with labels',
      'courier',
      { courier: { ...COURIER, labels } },
      'Book courier',
      'Cancel courier',
    ],
    [
      'a fork’s step without labels',
      'courier',
      { courier: COURIER },
      'Courier',
      'Reversal of courier',
    ],
    [
      'a fork’s step with one label',
      'courier',
      { courier: { ...COURIER, labels: { run: 'Book' } } },
      'Book courier',
      'Reversal of courier',
    ],
    [
      'a fork’s step in camel case',
      'bikeCourier',
      { bikeCourier: COURIER },
      'Bike courier',
      'Reversal of bike courier',
    ],
    [
      'an item of a fork’s step',
      'parcel#P-1',
      { parcel: { ...COURIER, each, labels } },
      'Book parcel P-1',
      'Cancel parcel P-1',
    ],
    ['a step of a newer build', 'courier', {}, 'Courier', 'Reversal of courier'],
    ['a step of ORDER_STEPS', 'custom#gift-card', {}, 'Gift card', 'Reversal of gift card'],
  ] as const) {
    it(`names ${what}, and its compensation`, () => {
      assert.deepEqual(titlesInFork(name, steps), [
        `${run} succeeded`,
        `${compensation} succeeded (compensation)`,
      ]);
    });
  }

  it('keeps the steps of an earlier release in order, although they have no times', () => {
    const interventions = [{ action: 'retry', who: 'ada', why: 'fixed', at: at(5) } as const];
    const steps = [
      step('payment', { compensationState: 'done', interventions }),
      step('inventory', { state: 'unknown', compensationState: 'done' }),
    ];

    assert.deepEqual(oldestFirst(order('cancelled', steps), [], [], []), [
      'Order placed',
      'Payment succeeded',
      'Stock reservation ended without a result',
      'Stock release succeeded (compensation)',
      'Operator chose to retry: Refund',
      'Refund succeeded (compensation)',
      'Order cancelled',
    ]);
  });

  it('puts a charge that only its compensation has revealed before the refund', () => {
    const payment = step('payment', {
      state: 'unknown',
      compensationState: 'done',
      compensationEndedAt: at(5),
    });
    const movements = [
      { at: at(5), kind: 'charge', amount: 1000 },
      { at: at(5), kind: 'refund', amount: -1000, callKey: payment.compensationKey },
    ] as const;

    const titles = oldestFirst(
      { ...order('cancelled', [payment]), currency: 'USD' },
      [],
      [],
      movements,
    );

    assert.deepEqual(titles.slice(2, 4), [
      'Charge of $10.00 made at the provider',
      'Refund succeeded (compensation)',
    ]);
  });

  it('names the token that acted, and never shows a typed name in its place', () => {
    const cancelled = (by: object) =>
      timelineOf(
        { ...order('processing', []), tenant: 'shop', cancelRequest: { at: at(1), ...by } },
        [],
        [],
        [],
      )[0]?.facts;

    assert.deepEqual(cancelled({ who: 'ops' }), {
      By: 'Tenant token shop',
      'Typed name': '“ops” (not verified)',
    });
    assert.deepEqual(cancelled({ who: 'ops', operator: 'ops' }), {
      By: 'Operator token ops',
      'Typed name': undefined,
    });
  });

  it('merges waits, deliveries and a refund that failed later by their times', () => {
    const steps = [
      step('payment', { waitingSince: at(1), endedAt: at(8) }),
      step('capture', { endedAt: at(9) }),
    ];
    const refund = {
      amount: 1000,
      currency: 'USD',
      status: 'failed',
      origin: 'api',
      createdAt: at(20),
      updatedAt: at(30),
      steps: [step('refund', { endedAt: at(21) })] as RefundDocument['steps'],
    } as RefundDocument;
    const delivery = {
      type: 'order.requires_action',
      url: 'https://shop.example/hook',
      attempts: 1,
      lastStatusCode: 204,
      lastError: null,
      createdAt: at(1),
      lastAttemptAt: at(2),
      id: 'del_1',
      orderId: 'ORD-1',
      lastResponse: null,
      nextAttemptAt: null,
      status: 'succeeded',
    } as const;

    assert.deepEqual(oldestFirst(order('confirmed', steps), [refund], [delivery], []), [
      'Order placed',
      'Authorization waiting for the customer',
      'Webhook order.requires_action delivered',
      'Authorization succeeded',
      'Capture succeeded',
      'Order confirmed',
      'Refund of $10.00 requested',
      'Refund of $10.00 succeeded',
      'Refund of $10.00 failed',
    ]);
  });
});
