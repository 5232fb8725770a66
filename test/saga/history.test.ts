import assert from 'node:assert/strict';
import { historyFromJSON } from '@temporalio/common/proto-utils';
import { localActivityOf } from '../../src/saga/client/temporal/history.ts';
import { loadHistory } from '../support/history-files.ts';

const marker = (text: string, markerName = 'core_local_activity') => ({
  markerRecordedEventAttributes: {
    markerName,
    details: { data: { payloads: [{ data: Buffer.from(text) }] } },
  },
});

describe('the markers of local activities', () => {
  it('are read from a history that the SDK has written', async () => {
    const file = new URL('../workflows/histories/e5bd038/local-confirmed.json', import.meta.url);
    const { events } = historyFromJSON(await loadHistory(file));

    assert.deepEqual(
      events?.flatMap((event) => localActivityOf(event)?.type ?? []),
      ['chargePayment', 'reserveInventory', 'commitSaga'],
    );
  });

  it('may have white space and escapes', () => {
    const text = JSON.stringify({ activity_type: 'book "a"', activity_id: 'b\\"' }, null, 2);

    assert.deepEqual(localActivityOf(marker(text)), { id: 'b\\"', type: 'book "a"' });
  });

  it('are told from other markers', () => {
    const patch = marker('{"activity_id":"1","activity_type":"abortSaga"}', 'core_patch');

    for (const event of [patch, marker('null'), marker('{}'), marker('no JSON')])
      assert.equal(localActivityOf(event), undefined);
  });
});
