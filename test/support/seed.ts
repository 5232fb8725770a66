import { randomInt } from 'node:crypto';

/** The seed of all generated test data: fixed, unless TEST_SEED is another integer or `random`. */
export const SEED = seedOf(process.env['TEST_SEED'] ?? '1');

function seedOf(text: string): number {
  if (/^\d+$/.test(text)) return Number(text);
  if (text !== 'random')
    throw new Error(`TEST_SEED must be an integer or "random", not "${text}".`);
  const seed = randomInt(2 ** 31);
  process.stderr.write(`To repeat this run, set TEST_SEED=${seed}\n`);
  return seed;
}
