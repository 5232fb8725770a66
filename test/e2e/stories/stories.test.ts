import assert from 'node:assert/strict';
import { createRandom } from '../../support/random.ts';
import { SEED } from '../../support/seed.ts';
import { startStack } from '../../support/stack.ts';
import type { RunningStack } from '../../support/stack.ts';
import { holdTwo, nextEvent, nextToFinish } from './events.ts';
import { checkEnd, checkPage } from './properties.ts';
import { SKUS, STAFF, Story } from './story.ts';
import type { Beginning } from './story.ts';

const STORIES = Number(process.env['STORIES'] ?? 18);
const SIDE_BY_SIDE = 18;
const EVENTS = 10;

/** More than any story needs to end its debts. */
const LAST_STEPS = 40;

/** Their number is odd, so each begins careful and wild stories in turn. */
const BEGINNINGS: readonly Beginning[] = [
  'slow',
  'held',
  'paid',
  'stuck',
  'slow',
  'cancelled',
  'slow',
  'held',
  'paid',
];

describe('generated stories of refunds, on the console’s view of the real documents,', () => {
  let stack: RunningStack;

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    stack = await startStack({
      API_KEYS: 'demo:demo-token',
      OPERATOR_KEYS: STAFF.map((name) => `${name}:${name}-token`).join(),
      RECONCILE_INTERVAL_SECONDS: '1',
      SPLIT_ROLES: 'off',
    });
    const stock = { method: 'PUT', body: JSON.stringify({ onHand: 2 * STORIES }) };
    for (const sku of SKUS) await stack.inventory.json(`/stock/${sku}`, stock);
  });

  it('keep one queue and one true card, and pay and restock once', async function () {
    this.timeout(120_000 + STORIES * 15_000);
    const numbers = Array.from({ length: STORIES }).keys();
    const failures: string[] = [];
    const playAll = async (): Promise<void> => {
      for (const number of numbers) failures.push(...(await play(number)));
    };

    await Promise.all(Array.from({ length: SIDE_BY_SIDE }, playAll));

    assert.equal(failures.length, 0, failures.join('\n\n'));
  });

  /** @returns the story's text if it has broken a property. */
  async function play(number: number): Promise<string[]> {
    const story = new Story(stack, createRandom(String(SEED), `story ${number}`), number % 2 === 1);
    try {
      const beginning = BEGINNINGS[number % BEGINNINGS.length]!;
      await story.begin(beginning);
      if (beginning === 'held') await holdTwo(story);
      for (let step = 0; step < EVENTS + LAST_STEPS; step += 1) {
        await checkPage(story);
        const deed = step < EVENTS ? nextEvent(story) : nextToFinish(story);
        if (deed === undefined) break;
        await deed();
      }
      checkEnd(story);
      return [];
    } catch (error) {
      const title = `Story ${number} of TEST_SEED=${SEED}: ${String(error)}`;
      return [[title, ...story.log, JSON.stringify(story.page.order.debts)].join('\n  ')];
    }
  }
});
