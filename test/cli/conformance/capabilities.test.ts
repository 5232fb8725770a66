import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { parseConfig } from '../../../src/platform/config/config.ts';
import { PAYMENT_CAPABILITIES } from '../../../src/platform/config/payment-config.ts';
import { createDemoLedger } from '../../../src/services/payment/demo/ledger.ts';
import type { ChargeDetails, Payments } from '../../../src/services/payment/payments.ts';
import { createPaymentApp } from '../../../src/services/payment/routes.ts';
import { capabilityChecksOf } from '../../../src/cli/conformance/capability-checks.ts';
import { capabilitiesToCheck, serviceToCheck } from '../../../src/cli/conformance/request.ts';
import { CONTRACTS } from '../../../src/cli/conformance/contract.ts';
import { runChecks } from '../../../src/cli/conformance/run-checks.ts';
import { createCaller } from '../../../src/cli/conformance/service.ts';
import { startService } from '../../services/service-harness.ts';
import type { ServiceUnderTest } from '../../services/service-harness.ts';
import { parseConformance } from '../program.ts';

type Flaw = (good: Payments) => Partial<Payments>;

const cancelsNothing: Flaw = () => ({
  compensate: () => Promise.resolve({ outcome: 'voided', isFirst: true }),
});

const reading =
  (change: (details: ChargeDetails) => object): Flaw =>
  (good) => ({
    async read(key) {
      const details = await good.read(key);
      return details && { ...details, ...change(details) };
    },
  });

/** The clause, a flaw that breaks it, and what the check must then say. */
const FLAWS: readonly (readonly [string, string, Flaw, RegExp])[] = [
  [
    'pending',
    'reports a pending payment as paid',
    (good) => ({
      charge: async (...call) => ({ ...(await good.charge(...call)), isPending: false }),
    }),
    /expected 202/,
  ],
  [
    'pending',
    'has no action for the customer',
    (good) => ({
      async read(key) {
        const details = await good.read(key);
        if (details !== undefined) Reflect.deleteProperty(details, 'nextAction');
        return details;
      },
    }),
    /no nextAction/,
  ],
  ['pending-void', 'leaves a cancelled payment open', cancelsNothing, /returned 202/],
  [
    'authorize',
    'charges instead of holding',
    (good) => ({ charge: (key, request) => good.charge(key, request, 'automatic') }),
    /its state is charged/,
  ],
  [
    'capture',
    'charges again for each capture key',
    (good) => ({
      async capture(key, ref) {
        const captured = await good.capture(key, ref);
        const again = {
          orderId: ref.orderId,
          amount: 1000,
          currency: 'JPY',
          paymentMethod: 'pm_ok',
        };
        if (key.endsWith(':1')) await good.charge(`${key}:again`, again, 'automatic');
        return captured;
      },
    }),
    /charge 1000, charge 1000/,
  ],
  ['capture-void', 'captures a cancelled authorization', cancelsNothing, /returned 201/],
  [
    'no-hold',
    'reports a capture of nothing',
    () => ({
      capture(_key, ref) {
        const charge = { ...ref, amount: 1000, currency: 'JPY', createdAt: new Date() };
        return Promise.resolve({ charge, isFirst: true });
      },
    }),
    /expected payment-declined/,
  ],
  [
    'capture-race',
    'voids an authorization that is being captured',
    cancelsNothing,
    /expected refunded/,
  ],
  [
    'refund',
    'forgets refund keys',
    (good) => ({ refund: (_key, request) => good.refund(randomUUID(), request) }),
    /expected 201/,
  ],
  [
    'refund-limit',
    'reports refunds beyond the charge',
    (good) => ({ refund: (key, request) => good.refund(key, { ...request, amount: 1 }) }),
    /10 refunds of 251 succeeded/,
  ],
  [
    'refund-early',
    'forgets a failed refund',
    (good) => ({ refund: (_key, request) => good.refund(randomUUID(), request) }),
    /expected refund-failed, but it returned 201/,
  ],
  [
    'refund-rest',
    'compensates the whole charge after a partial refund',
    (good) => ({
      entries: async (orderId) =>
        (await good.entries(orderId)).map((one) =>
          one.key.includes(':comp:') ? { ...one, amount: 1000 } : one,
        ),
    }),
    /refund 251, refund 1000\] instead/,
  ],
  [
    'money',
    'reports a declined amount as charged',
    reading((one) => ({ amountCharged: one.amount })),
    /amountCharged is 1000 instead of 0/,
  ],
  ['money', 'leaves out the dispute', reading(() => ({ dispute: undefined })), /dispute/],
  [
    'all-refunds',
    'leaves out the compensation',
    reading(({ providerRefunds }) => ({
      providerRefunds: providerRefunds?.filter((one) => !one.isCompensation),
    })),
    /providerRefunds has \[.*251 succeeded\] instead of/,
  ],
  [
    'all-refunds',
    'leaves out a refund’s time',
    reading(({ providerRefunds }) => ({
      providerRefunds: providerRefunds?.map((one) => ({ ...one, createdAt: undefined })),
    })),
    /providerRefunds\/0.*createdAt/,
  ],
  [
    'money',
    'leaves out the state, which a worker needs,',
    reading(() => ({ state: undefined })),
    /state/,
  ],
  [
    'all-refunds',
    'gives a refund a time that a worker cannot read',
    reading(({ providerRefunds }) => ({
      providerRefunds: providerRefunds?.map((one) => ({
        ...one,
        createdAt: '2016-12-31T23:59:60Z',
      })),
    })),
    /providerRefunds\/0\/createdAt/,
  ],
  ['version', 'keeps its version', reading(() => ({ version: 1 })), /did not grow/],
  [
    'feed',
    'lists no change',
    () => ({ changes: () => Promise.resolve({ changes: [], cursor: '0', hasMore: false }) }),
    /did not list the charge/,
  ],
  [
    'feed',
    'has more changes for ever',
    () => ({ changes: () => Promise.resolve({ changes: [], cursor: '0', hasMore: true }) }),
    /same cursor/,
  ],
  [
    'feed',
    'has a cursor that a worker cannot store',
    () => ({ changes: () => Promise.resolve({ changes: [], cursor: '\0', hasMore: false }) }),
    /changes\/cursor/,
  ],
];

describe('conformance of capabilities', () => {
  let service: ServiceUnderTest;
  let good: Payments;
  let payments: Payments;

  before(async () => {
    service = await startService('payment', (deps) => {
      good = createDemoLedger(deps.pool);
      payments = { ...good };
      return createPaymentApp(deps, payments, {});
    });
  });
  afterEach(() => void Object.assign(payments, good));
  after(() => service.stop());

  const checks = ({ port } = service) => {
    const address = { url: `http://127.0.0.1:${port}`, token: undefined };
    const caller = createCaller(address, CONTRACTS.payment, 0);
    return capabilityChecksOf(caller, CONTRACTS.payment, PAYMENT_CAPABILITIES);
  };

  it('the demo service keeps every clause, and each clause has a flaw below', async () => {
    const findings = await runChecks(checks());

    assert.deepEqual(
      findings.filter(({ isKept, seen }) => !isKept || seen !== undefined),
      [],
    );
    assert.deepEqual(
      findings.map(({ clause }) => clause),
      [...new Set(FLAWS.map(([clause]) => clause))],
    );
  });

  for (const [clause, name, flaw, says] of FLAWS) {
    it(`a service that ${name} breaks ${clause}`, async () => {
      Object.assign(payments, flaw(good));

      const [finding] = await runChecks(checks().filter((check) => check.clause === clause));

      assert.equal(finding?.isKept, false);
      assert.match(finding.seen ?? '', says);
    });
  }

  for (const [path, clause, isKept] of [
    ['/authorizations', 'authorize', true],
    ['/capture', 'capture', false],
    ['/charges', 'refund', false],
  ] as const) {
    it(`a service whose ${path} says that the money is only authorized ${isKept ? 'keeps' : 'breaks'} ${clause}`, async () => {
      const holding = await startService('payment', (deps) =>
        createPaymentApp(deps, createDemoLedger(deps.pool), {}).addHook(
          'onSend',
          ({ url }, { statusCode }, body: string) => {
            const isMeant = statusCode === 201 && url.endsWith(path);
            return Promise.resolve(isMeant ? body.replace(/}$/, ',"state":"authorized"}') : body);
          },
        ),
      );
      try {
        const [finding] = await runChecks(checks(holding).filter((one) => one.clause === clause));

        assert.equal(finding?.isKept, isKept);
        assert.equal(/its "state" is authorized/.test(finding.seen ?? ''), !isKept);
      } finally {
        await holding.stop();
      }
    });
  }

  describe('the command line', () => {
    const url = ['--url', 'http://own.test'];
    const parse = (...args: string[]) => parseConformance(args);

    it('takes capabilities from the flag, else from the configuration unless --url is given', () => {
      const config = parseConfig({
        PAYMENT_URL: 'http://own.test',
        PAYMENT_CAPABILITIES: 'capture',
      });
      const checked = (...args: string[]) => capabilitiesToCheck(parse(...args), config);

      assert.deepEqual(serviceToCheck(parse('payment'), config), config.payment);
      assert.deepEqual(checked('payment'), ['capture']);
      assert.deepEqual(checked('inventory'), []);
      assert.deepEqual(checked('inventory', '--capabilities', 'returns'), ['returns']);
      assert.deepEqual(checked('payment', ...url), []);
      assert.deepEqual(checked('payment', '--capabilities', 'none'), []);
      assert.deepEqual(checked('payment', ...url, '--capabilities', 'refunds, pending'), [
        'pending',
        'refunds',
      ]);
    });

    it('takes other payment methods', () => {
      const methods = ['--good-method', 'a', '--declined-method', 'b', '--pending-method', 'c'];

      const { step, pendingMethod } = parse('payment', ...methods).contract;

      assert.deepEqual(step.body, { ...CONTRACTS.payment.step.body, paymentMethod: 'a' });
      assert.deepEqual([step.rejectedBodies[0], pendingMethod], [{ paymentMethod: 'b' }, 'c']);
    });

    it('names what is wrong', () => {
      const live = parseConfig({ PAYMENT_PROVIDER: 'stripe', STRIPE_SECRET_KEY: 'sk_live_1' });
      const tiny = parse('payment', '--step-body', '{"amount":1}');

      assert.throws(() => parse('payment', '--capabilities', 'refund'), /not "refund"/);
      assert.throws(() => parse('inventory', '--good-method', 'a'), /applies only to payment/);
      assert.throws(() => parse('step'), /--url is required/);
      assert.throws(
        () => capabilitiesToCheck(tiny, parseConfig({ PAYMENT_CAPABILITIES: 'refunds' })),
        /amount of at least 20/,
      );
      assert.throws(() => serviceToCheck(parse('payment'), live), /live key/);
    });
  });
});
