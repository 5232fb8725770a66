import assert from 'node:assert/strict';
import { ended } from '../support/money.ts';
import { unreplayable } from '../support/replay.ts';
import { ORDER } from './orders.ts';
import { sharedRig } from './rig.ts';

/** This file sorts last in the folder, so it sees the workflows of all tests on the shared rig. */
describe('faults: after all earlier faults', () => {
  it('every order has a history that replays', async () => {
    const rig = await sharedRig();
    const { json } = await rig.post(ORDER);
    await ended(rig, String(json['orderId']));

    assert.deepEqual(await unreplayable(rig.temporal), []);
  });
});
