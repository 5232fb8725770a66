import assert from 'node:assert/strict';
import { faultCase, missingInRun } from '../../../hammer/checks/coverage.ts';
import { LANES } from '../../../hammer/faults/faults.ts';
import { CAUSES, runUntilCovered } from '../../../hammer/overtime.ts';

const FAULTS = Object.values(LANES).flatMap((lane) => lane.map(({ name }) => name));

/**
 * @param snapshots the missing cases of each snapshot. The last one stays.
 * @returns the faults that were needed in each extension.
 */
async function extensionsFor(
  snapshots: readonly (readonly string[])[],
  maxExtensions = Infinity,
): Promise<string[][]> {
  const extensions: string[][] = [];
  const left = [...snapshots];
  let missing: readonly string[] = [];
  await runUntilCovered(
    { goOn: (isNeeded) => Promise.resolve(void extensions.push(FAULTS.filter(isNeeded))) },
    {
      missing: () => missing,
      update: () => Promise.resolve(void (missing = left.shift() ?? missing)),
    },
    () => extensions.length >= maxExtensions,
  );
  return extensions;
}

describe("the hammer's overtime", () => {
  it('does not start if no case is missing', async () => {
    assert.deepEqual(await extensionsFor([[]]), []);
  });

  it('asks for the faults that the missing cases need, until none is missing', async () => {
    const extensions = await extensionsFor([
      [faultCase('kill:api'), 'a 503 while Temporal was down'],
      ['a restock'],
      [],
    ]);

    assert.deepEqual(extensions, [['kill:api', 'cut:api2-temporal'], []]);
  });

  it('ends when its time is up', async () => {
    assert.deepEqual(await extensionsFor([['a restock']], 3), [[], [], []]);
  });

  it('names only cases and faults that exist', () => {
    const cases = missingInRun({
      journal: [],
      orders: [],
      calls: [],
      workflowTypes: new Set(),
      stripe: undefined,
    });

    for (const [what, fault] of Object.entries(CAUSES)) {
      assert.ok(cases.includes(what), what);
      assert.ok(FAULTS.includes(fault), fault);
    }
  });
});
