import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { restoreLostRows } from '../../src/saga/client/recovery/lost-rows.ts';
import { openSaga } from '../../src/saga/workflow/index.ts';
import { expectBug } from '../support/bugs.ts';
import { startSaleRig } from '../support/sale-rig.ts';
import type { SaleRig } from '../support/sale-rig.ts';
import { saleSaga } from '../support/sale-workflows.ts';
import { gate } from '../support/tour-rig.ts';
import { until } from '../support/until.ts';

describe('a saga with one export', () => {
  let rig: SaleRig;
  before(async () => (rig = await startSaleRig()));
  afterEach(() => mock.restoreAll());
  after(() => rig.stop());

  for (const [name, bug] of [
    ['bug.example', /a planted bug/],
    [
      'huge.example',
      /input of the pivot "register" of sellDomain has 262162 bytes, and the limit is 262144/,
    ],
  ] as const) {
    it(`is repaired under its own type after a bug in its own code: ${name}`, async () => {
      expectBug(bug);
      const sale = await rig.start({}, name);
      await until(
        async () => ((await sale.own.describe()).raw.pendingWorkflowTask?.attempt ?? 0) > 1,
      );

      await sale.cancel();

      await sale.isRefunded('cancelled');
      assert.deepEqual(
        [(await sale.repair.describe()).type, sale.count('register')],
        ['sellDomain', 0],
      );
    });
  }

  it('repairs and restores the work after the commit, and takes it for no saga', async () => {
    const { open, pass } = gate();
    const sale = await rig.start({ mail: pass });
    await sale.untilCalled('mail');
    const after = rig.client.workflow.getHandle(`after-${sale.id}`);
    assert.equal((await after.describe()).type, 'sellDomain');

    await after.terminate();
    await sale.loseRows();
    open();

    await sale.isSold();
    const misplaced = await rig.pool.query(
      `select id from saga_instances where (workflow = 'sellDomainAfterCommit') <> (id like 'after-%')`,
    );
    assert.deepEqual(misplaced.rows, []);
  });

  it('ends the search for lost work after a commit, however many sagas have none', async () => {
    const { runtime } = rig.sales.afterCommit!;
    await (await rig.start()).isSold();
    const { workflowService } = rig.client;
    const { executions: all } = await workflowService.listWorkflowExecutions({
      namespace: 'default',
    });
    const saga = all.find(
      ({ type, memo }) => type?.name === 'sellDomain' && !memo?.fields?.['followsCommit'],
    );
    let pages = 0;
    mock.method(workflowService, 'listWorkflowExecutions', ({ query }: { query: string }) => {
      const isOlder = query.includes('Time <') && (pages += 1) < 100;
      const executions = Array.from({ length: isOlder ? 500 : 0 }, () => saga);
      return Promise.resolve({ executions, nextPageToken: new Uint8Array(Number(isOlder)) });
    });

    await restoreLostRows(
      runtime,
      undefined,
      () => Promise.resolve(),
      () => Promise.resolve(true),
    );

    assert.equal(pages, 2);
  });

  it('cannot use openSaga', () => {
    assert.throws(
      () => openSaga(saleSaga, {} as never),
      /sellDomain uses openSaga, so declare `repair`/,
    );
  });
});
