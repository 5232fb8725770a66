import assert from 'node:assert/strict';
import { devNull } from 'node:os';
import { missingCoverage } from '../../../hammer/checks/coverage.ts';
import type { Clients } from '../../../hammer/clients.ts';
import type { FaultContext } from '../../../hammer/faults/fault.ts';
import { createNemesis } from '../../../hammer/faults/nemesis.ts';
import { openJournal } from '../../../hammer/journal.ts';
import type { Product } from '../../../hammer/product.ts';

describe('a hammer fault', () => {
  it('that fails does not count, and runs again', async () => {
    const journal = openJournal(devNull);
    const isMissing = (): boolean =>
      missingCoverage(journal.entries, [], []).some((what) =>
        what.startsWith('the fault kill:api '),
      );
    const missing: boolean[] = [];
    const end: Product['end'] = async (_role, _signal, markStart) => {
      await markStart?.();
      missing.push(isMissing());
      if (missing.length === 1) throw new Error('there was no process to kill');
    };
    const context = { product: { end }, clients: { inFlight: () => 1 } as Clients } as FaultContext;
    const nemesis = createNemesis('seed', context, journal, 0, /^kill:api$/, () => undefined);

    await nemesis.run(AbortSignal.abort());

    assert.deepEqual([...missing, isMissing()], [true, true, false]);
    await journal.close();
  });

  it('runs in overtime only while it is needed', async () => {
    const journal = openJournal(devNull);
    const killed: string[] = [];
    const end: Product['end'] = async (role, _signal, markStart) => {
      await markStart?.();
      killed.push(role);
    };
    const clients = { inFlight: () => 1, placed: () => 0 } as Clients;
    const context = { product: { end }, clients } as FaultContext;
    const nemesis = createNemesis('seed', context, journal, 0, /./, () => undefined);

    await nemesis.goOn(
      (fault) => fault === 'kill:worker',
      () => killed.length === 2,
    );

    assert.deepEqual(killed, ['worker', 'worker']);
    assert.equal(nemesis.count(), 2);
    await journal.close();
  });
});
