import assert from 'node:assert/strict';
import { ended } from '../support/money.js';
import { unreplayable } from '../support/replay.js';
import { ORDER } from './orders.js';
import { sharedRig } from './rig.js';

/** This file sorts last in the folder, so it sees the workflows of all tests on the shared rig. */
describe('faults: after all earlier faults', () => {
  it('every order has a history that replays', async () => {
    const rig = await sharedRig();
    const { json } = await rig.post(ORDER);
    await ended(rig, String(json['orderId']));

    assert.deepEqual(await unreplayable(rig.temporal), []);
  });
});
