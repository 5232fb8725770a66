import assert from 'node:assert/strict';
import pLimit from 'p-limit';
import { createRandom } from '../../support/random.ts';
import { SEED } from '../../support/seed.ts';
import { stopStack } from '../../support/stack.ts';
import { runRandomTrial } from '../model/random-sequence.ts';
import { startSetting } from '../model/setting.ts';
import type { Setting } from '../model/trial.ts';

const SAGAS = Number(process.env['MODEL_SAGAS'] ?? 40);
const AT_ONCE = 20;

describe('guarantee: the services and an operator together return money and stock once', () => {
  let setting: Setting;

  before(async () => {
    setting = await startSetting();
  });
  after(stopStack);

  it('holds through random retries, resolves, resets, terminations, deletions and restores', async function () {
    this.timeout(Math.ceil(SAGAS / AT_ONCE) * 300_000);
    const moves = new Set<string>();
    const failures: string[] = [];

    await pLimit(AT_ONCE).map(Array(SAGAS).keys(), (index) =>
      runRandomTrial(setting, createRandom(String(SEED), `saga ${index}`), (move) =>
        moves.add(move),
      ).catch((error: unknown) => failures.push(`Saga ${index}: ${(error as Error).message}`)),
    );

    const summary = `${failures.length} of ${SAGAS} sagas failed with TEST_SEED=${SEED}.`;
    assert.ok(failures.length === 0, [summary, ...failures].join('\n\n'));
    const required = [
      'retry',
      'resolve',
      'reset',
      'terminate',
      'delete',
      'lose the rows',
      'stop the workers',
      'refund in the dashboard',
      'dispute',
      'fail the refund',
    ];
    assert.deepEqual(
      required.filter((move) => !moves.has(move)),
      [],
    );
  });
});
