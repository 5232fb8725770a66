/** The clauses of the capability `changes`. The check cannot cause a dispute or a dashboard refund, so it tries neither. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Static, TSchema } from 'typebox';
import { Value } from 'typebox/value';
import { ChangesSchema, MoneySchema } from '../../domain/payment-contract.ts';
import { paymentViewOf } from '../../platform/downstream/charges.ts';
import type { PaymentCapability } from '../../platform/config/payment-config.ts';
import { assertFields, assertOutcome } from './payment-calls.ts';
import type { Calls } from './payment-calls.ts';
import { checksOn, textOf } from './run-checks.ts';
import type { Check } from './run-checks.ts';
import type { ServiceUnderCheck, TestOrder } from './service.ts';

const POLL_MS = 250;

export function changeChecks(
  service: ServiceUnderCheck,
  calls: Calls,
  capabilities: readonly PaymentCapability[],
): Check[] {
  const check = checksOn(service);
  const { amount } = calls;
  const read = async (order: TestOrder): Promise<Static<typeof MoneySchema>> => {
    const body = await calls.read(order);
    const money = shaped(MoneySchema, body, 'the charge');
    // Throws if a worker would reject the charge.
    paymentViewOf(body);
    return money;
  };
  const compensate = async (order: TestOrder): Promise<void> =>
    assertOutcome(await service.compensate(order), 'refunded');
  return [
    checksOn(service, 2)('money', 'reports what the provider has charged', async (order, round) => {
      await (round === 0 ? calls.charge(order) : calls.chargeDeclined(order));
      const { amountCharged, providerRefunds, dispute } = await read(order);
      const expected = round === 0 ? amount : 0;
      assert.equal(
        amountCharged,
        expected,
        `amountCharged is ${amountCharged} instead of ${expected}`,
      );
      assert.ok(
        providerRefunds.length === 0 && dispute === null,
        'a new charge has a refund or a dispute',
      );
    }),
    check('all-refunds', 'lists every refund, also that of the compensation', async (order) => {
      const part = capabilities.includes('refunds') ? Math.floor(amount / 4) + 1 : 0;
      const expected = [`api compensation ${amount - part} succeeded`];
      await calls.charge(order);
      if (part > 0) {
        assertFields(await calls.refund(order, part), 201, {}, '/refunds');
        expected.push(`api ${calls.refundKeyOf(order)} ${part} succeeded`);
      }
      await compensate(order);
      const { amountCharged, providerRefunds } = await read(order);
      const found = providerRefunds.map(
        (one) =>
          `${one.origin} ${one.isCompensation ? 'compensation' : String(one.refundKey)} ${one.amount} ${one.status}`,
      );
      const message = `providerRefunds has [${found.join(', ')}] instead of [${expected.join(', ')}]`;
      assert.deepEqual(found.toSorted(), expected.toSorted(), message);
      assert.equal(amountCharged, amount, `the refunds changed amountCharged to ${amountCharged}`);
    }),
    check('version', 'raises the version when the charge changes', async (order) => {
      await calls.charge(order);
      const [first, second] = [await read(order), await read(order)];
      assert.ok(second.version >= first.version, 'the version fell between two reads');
      await compensate(order);
      assert.ok(
        (await read(order)).version > second.version,
        'the version did not grow with a refund',
      );
    }),
    check('feed', 'lists a charge that has changed', async (order) => {
      await calls.charge(order);
      const { cursor } = await readFeed(service, order, undefined);
      await compensate(order);
      for (
        let leftMs = service.patienceMs;
        !(await readFeed(service, order, cursor)).isListed;
        leftMs -= POLL_MS
      ) {
        assert.ok(leftMs > 0, 'GET /changes did not list the charge after its refund');
        await sleep(POLL_MS);
      }
      const { isListed } = await readFeed(service, order, cursor);
      assert.ok(isListed, 'GET /changes listed the charge only once for the same cursor');
    }),
  ];
}

/** Reads the feed from `start` to its end. */
async function readFeed(
  service: ServiceUnderCheck,
  { key, orderId }: TestOrder,
  start: string | undefined,
): Promise<{ readonly cursor: string; readonly isListed: boolean }> {
  let [cursor, isListed] = [start, false];
  for (;;) {
    const query = cursor === undefined ? '' : `?cursor=${encodeURIComponent(cursor)}`;
    const response = await service.call({ method: 'GET', path: `/changes${query}` });
    assert.equal(response.status, 200, `GET /changes failed: ${textOf(response)}`);
    const page = shaped(ChangesSchema, response.body, 'the page of changes');
    isListed ||= page.changes.some((one) => one.chargeKey === key && one.orderId === orderId);
    if (!page.hasMore) return { cursor: page.cursor, isListed };
    assert.notEqual(page.cursor, cursor, 'GET /changes has more, and returned the same cursor');
    cursor = page.cursor;
  }
}

/** @throws Error that names the first wrong field, without its value. */
function shaped<Schema extends TSchema>(
  schema: Schema,
  value: unknown,
  name: string,
): Static<Schema> {
  const [error] = Value.Errors(schema, value);
  if (error === undefined) return value as Static<Schema>;
  throw new Error(`${name}${error.instancePath} ${error.message}`);
}
