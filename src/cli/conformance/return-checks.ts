/** The clauses of an inventory service's capability `returns`. docs/downstream.md lists them. */
import assert from 'node:assert/strict';
import { areSameUnits, totalUnits, unitsInWords } from '../../domain/items.ts';
import type { OrderItem } from '../../domain/order.ts';
import { isDefiniteError } from '../../platform/downstream/meaning.ts';
import type { Body } from '../../platform/downstream/response.ts';
import { assertReused, CONCURRENCY } from './checks.ts';
import type { Contract } from './contract.ts';
import { assertOutcome } from './payment-calls.ts';
import { checksOn, NO_LEDGER, textOf } from './run-checks.ts';
import type { Check } from './run-checks.ts';
import { stepResponseOf } from './service.ts';
import type { ServiceUnderCheck, StepResponse, TestOrder } from './service.ts';

/** Each check reserves this many units of the contract's first SKU. */
const RESERVED = 3;

const RACES = 10;

export function returnChecks(service: ServiceUnderCheck, { step }: Contract): Check[] {
  const { sku } = Object([step.body['items']].flat()[0]) as OrderItem;
  const units = (quantity: number): OrderItem[] => [{ sku, quantity }];
  const check = checksOn(service);
  const raceCheck = checksOn(service, RACES);
  return [
    check('return', 'returns some units, once per key', async (order) => {
      await reserve(order);
      const copies = Array.from({ length: CONCURRENCY }, () => giveBack(order, units(1)));
      for (const response of await Promise.all(copies)) assertReturned(response);
      assertReused(await giveBack(order, units(2)));
      return requireReleases(order, 1, 1);
    }),
    check('return-rest', 'releases only what the returns have left', async (order) => {
      await reserve(order);
      assertReturned(await giveBack(order, units(1)));
      assertOutcome(await service.compensate(order), 'released');
      assertReturned(await giveBack(order, units(1)));
      assertTooMany(await giveBack(order, units(1), 1));
      return requireReleases(order, RESERVED, 2);
    }),
    raceCheck('return-cap', 'returns no more than was reserved', async (order) => {
      await reserve(order);
      assertTooMany(await giveBack(order, units(RESERVED + 1), 'all'));
      assertTooMany(
        await giveBack(order, [...units(1), { sku: 'NO-SUCH-SKU', quantity: 1 }], 'other'),
      );
      const responses = await Promise.all(oneByOne(order, CONCURRENCY));
      const rejected = responses.filter((one) => !one.isApplied);
      for (const response of rejected) assertTooMany(response);
      const count = responses.length - rejected.length;
      assert.equal(count, RESERVED, `it accepted ${count} returns of one of ${RESERVED} units`);
      return requireReleases(order, RESERVED, RESERVED);
    }),
    raceCheck(
      'return-race',
      'gives a unit back once if a return races the release',
      async (order) => {
        await reserve(order);
        await Promise.all([...oneByOne(order, RESERVED - 1), service.compensate(order)]);
        return requireReleases(order, RESERVED);
      },
    ),
  ];

  async function reserve(order: TestOrder): Promise<void> {
    const response = await service.step(order, { items: units(RESERVED) });
    assert.ok(response.isApplied, textOf(response));
  }

  /** @param name chooses the idempotency key. */
  async function giveBack(
    { orderId, key: reservationKey }: TestOrder,
    items: readonly OrderItem[],
    name: number | string = 0,
  ): Promise<StepResponse> {
    const path = `${step.path}/${encodeURIComponent(reservationKey)}/returns`;
    const call = { path, key: `${orderId}:${name}:restock`, body: { orderId, items } };
    const response = await service.call({ method: 'POST', ...call });
    const isOwn = (response.body?.['returnKey'] ?? call.key) === call.key;
    return isOwn ? stepResponseOf(response, call, step) : { ...response, isApplied: false };
  }

  function oneByOne(order: TestOrder, length: number): Promise<StepResponse>[] {
    return Array.from({ length }, (_, index) => giveBack(order, units(1), index));
  }

  async function requireReleases({ orderId }: TestOrder, quantity: number, count?: number) {
    const entries = (await service.effects(orderId))?.map((entry) => Object(entry) as Body);
    if (entries === undefined) return NO_LEDGER;
    const releases = entries.filter(({ kind }) => kind === 'release');
    const found = totalUnits(releases.flatMap(({ items }) => (items ?? []) as OrderItem[]));
    const isRight =
      areSameUnits(found, units(quantity)) && releases.length === (count ?? releases.length);
    assert.ok(
      isRight,
      `the ledger releases [${unitsInWords(found)}] in ${releases.length} entries, and ${quantity} units came back`,
    );
    return undefined;
  }
}

function assertReturned(response: StepResponse): void {
  assert.ok(response.isApplied, `expected 201, but ${textOf(response)}`);
}

function assertTooMany(response: StepResponse): void {
  assert.ok(isDefiniteError(response), `expected a rejection, but ${textOf(response)}`);
}
