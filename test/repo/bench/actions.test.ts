import assert from 'node:assert/strict';
import { actionsPer, parseActions } from '../../../bench/actions.ts';

describe("the benchmark's count of Temporal actions:", () => {
  it("adds up the `action` metric by type, without the server's own namespace", () => {
    const metrics = [
      '# TYPE action counter',
      'action{action_type="start",namespace="default",operation="A"} 3',
      'action{action_type="start",namespace="default",operation="B"} 1e+03',
      'action{action_type="start",namespace="temporal_system"} 7',
      'queue_actions{action_type="other"} 9',
    ].join('\n');

    assert.deepEqual(parseActions(metrics), { start: 1_003 });
  });

  it('divides what was added by the requests', () => {
    const added = actionsPer(10, { start: 5, timer: 2 }, { start: 15, timer: 2, activity: 20 });

    assert.deepEqual(added, { start: 1, activity: 2 });
  });
});
