import assert from 'node:assert/strict';
import type { Invoke, RefundDocument } from '../../../hammer/journal.ts';
import {
  CANCELLED,
  cleanRun,
  CONFIRMED,
  event,
  findingsOf,
  refund,
  release,
  remove,
} from './clean-run.ts';
import type { Run } from './clean-run.ts';

const FIRST = `REF-${'1'.repeat(32)}`;
const SECOND = `REF-${'2'.repeat(32)}`;
const LAST = `REF-${'3'.repeat(32)}`;
const EXCEEDS = '{"type":"/problems/refund-exceeds-charge"}';
const FAILED = '{"type":"/problems/refund-failed"}';

/** The confirmed order of 101 has a refund of 30, a rejected one of 20, and a last one of 71 with a restock. */
interface RefundedRun extends Run {
  readonly listed: RefundDocument[];
}

const PLANTED: Readonly<Record<string, readonly [RegExp, (run: RefundedRun) => void]>> = {
  'more refunded than charged': [
    /^I17: the provider refunded 102 of 101/,
    (run) => run.payment.push({ ...refund(1, 1), key: 'outside:1' }),
  ],
  'refunds admitted beyond the charge': [
    /^I17: the API refunded 121/,
    (run) => change(run, SECOND, { status: 'succeeded' }),
  ],
  'a refund that only the provider stopped': [
    /^I17: .* was admitted/,
    (run) =>
      run.others.forEach(
        (entry) => entry.type === 'invoke' && Object.assign(entry, { mayFail: false }),
      ),
  ],
  'a rejection of what fits': [
    /^I17: rejected 5, though 51 remained/,
    (run) => {
      remove(run.listed, ({ refundId }) => refundId === LAST);
      request(run, { key: 'fits', amount: 5 }, 422, EXCEEDS);
    },
  ],
  'a refund paid twice': [/^I18: the API reports/, (run) => pay(run, FIRST, 30)],
  'a succeeded refund that moved no money': [
    /^I18: the API reports/,
    (run) => remove(run.payment, ({ key }) => key.startsWith(FIRST)),
  ],
  'a failed refund that moved money': [/^I18: the API reports/, (run) => pay(run, SECOND, 20)],
  'a lost restock': [
    /^I18: the API reports/,
    (run) => remove(run.inventory, ({ key }) => key.startsWith(LAST)),
  ],
  'a unit that came back twice': [
    /^I22: the ledger returned 2 of 1 units/,
    (run) => run.inventory.push({ ...release(1), key: `${FIRST}:restock` }),
  ],
  'returns admitted beyond the order': [
    /^I22: the API returned 2 of 1 units/,
    (run) => change(run, FIRST, { items: release(1).items }),
  ],
  'a returned unit that is still returnable': [
    /^I22: 1 units are returnable, and 0 are out/,
    (run) => Object.assign(orderOf(run, CONFIRMED).document!, { returnable: release(1).items }),
  ],
  'a wrong amountRefunded': [
    /^I18: amountRefunded is 101, not 71/,
    (run) => change(run, FIRST, { status: 'failed' }),
  ],
  'a refund of a cancelled order': [
    /^I18: has a refund, and is not confirmed/,
    (run) => Object.assign(orderOf(run, CANCELLED), { refunds: run.listed }),
  ],
  'a refund that stays pending': [
    /^I10: .* is pending/,
    (run) => change(run, SECOND, { status: 'pending' }),
  ],
  'two refunds of one key': [
    /^I18: the key first names/,
    (run) => request(run, { key: 'first' }, 201, '{}', LAST),
  ],
  'one refund of two keys': [
    /^I18: the key other names/,
    (run) => request(run, { key: 'other' }, 201, '{}', LAST),
  ],
  'a refund that nobody asked for': [
    /^I18: REF-0 belongs to no key/,
    (run) => run.listed.push(documentOf('REF-0', 1, 'failed')),
  ],
  'another amount than was asked for': [
    /^I18: .* asked for 20, and got 19/,
    (run) => change(run, SECOND, { amount: 19 }),
  ],
  'a response that contradicts its refund': [
    /^I18: .* ends as failed, and its refund is succeeded/,
    (run) => request(run, { key: 'first' }, 422, FAILED, FIRST),
  ],
  'a refund response that changes by a byte': [
    /^I18: the key first got/,
    (run) => request(run, { key: 'first' }, 201, '{} ', FIRST),
  ],
  'a refund response outside the contract': [
    /^API: refund got 404/,
    (run) => request(run, { key: 'lost' }, 404, '{}'),
  ],
  'a refund event that never arrives': [
    /^I19: refund.failed of .* was never delivered/,
    (run) => remove(run.others, (entry) => entry.type === 'webhook' && entry.subject === SECOND),
  ],
};

describe('checker.selftest: refunds', () => {
  it('finds nothing in a clean run with refunds', () => {
    assert.deepEqual(findingsOf(refundedRun()), []);
  });

  for (const [what, [finding, plant]] of Object.entries(PLANTED)) {
    it(`catches ${what}`, () => {
      const run = refundedRun();
      plant(run);

      const found = findingsOf(run);

      assert.ok(
        found.some((one) => finding.test(one)),
        found.join('\n'),
      );
    });
  }
});

function refundedRun(): RefundedRun {
  const listed = [
    documentOf(FIRST, 30, 'succeeded'),
    documentOf(SECOND, 20, 'failed'),
    { ...documentOf(LAST, 71, 'succeeded'), restock: true, items: release(1).items },
  ];
  const run = { ...cleanRun(), listed, reserved: 0 };
  const order = orderOf(run, CONFIRMED);
  Object.assign(order, { refunds: listed, document: { ...order.document, amountRefunded: 101 } });
  request(run, { key: 'first', amount: 30 }, 201, '{}', FIRST);
  request(run, { key: 'second', amount: 20, mayFail: true }, 422, FAILED, SECOND);
  request(run, { key: 'last' }, 201, '{}', LAST);
  request(run, { key: 'beyond', amount: 1 }, 422, EXCEEDS);
  pay(run, FIRST, 30);
  pay(run, LAST, 71);
  run.inventory.push({ ...release(1), key: `${LAST}:restock` });
  run.others.push(
    ...listed.map(({ refundId, status, amount }) => ({
      ...event(CONFIRMED, `refund.${status}`, refundId),
      amount,
    })),
  );
  return run;
}

function request(
  { others }: Run,
  asked: Partial<Invoke>,
  status: number,
  body: string,
  refundId?: string,
): void {
  const id = others.length + 1;
  const headers =
    refundId === undefined ? {} : { location: `/orders/${CONFIRMED}/refunds/${refundId}` };
  others.push(
    { type: 'invoke', id, request: 'refund', tenant: 'north', orderId: CONFIRMED, ...asked },
    { type: 'ok', id, status, headers, body },
  );
}

function documentOf(refundId: string, amount: number, status: string): RefundDocument {
  return {
    refundId,
    orderId: CONFIRMED,
    amount,
    status,
    restock: false,
    items: [],
    origin: 'api',
    needsAttention: false,
    steps: [{ name: 'refund', state: status === 'failed' ? 'refused' : 'done' }],
  };
}

function pay({ payment }: Run, refundId: string, amount: number): void {
  payment.push({ ...refund(1, amount), key: `${refundId}:refund` });
}

function change({ listed }: RefundedRun, id: string, fields: Partial<RefundDocument>): void {
  Object.assign(
    listed.find(({ refundId }) => refundId === id)!,
    fields,
  );
}

function orderOf({ others }: Run, id: string) {
  return others.filter((entry) => entry.type === 'order').find(({ orderId }) => orderId === id)!;
}
