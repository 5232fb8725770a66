import assert from 'node:assert/strict';
import type { ReceivedEvent } from '../../../hammer/journal.ts';
import { cleanRun, CONFIRMED, event, findingsOf, remove } from './clean-run.ts';

const delivered = event(CONFIRMED, 'order.confirmed');

/** What the receiver got for the confirmed order, as changes to its one right event. */
const PLANTED: Readonly<Record<string, readonly [RegExp, readonly Partial<ReceivedEvent>[]]>> = {
  'a final state without an event': [/^I19: order.confirmed of .* was never delivered/, []],
  'an event that was not retried': [/^I19: .* was never delivered/, [{ isAccepted: false }]],
  'an event of another outcome': [
    /^I19: .* and got order.cancelled/,
    [{}, event(CONFIRMED, 'order.cancelled')],
  ],
  'a failure of a confirmed order': [
    /^I19: .* and got order.failed/,
    [{}, event(CONFIRMED, 'order.failed')],
  ],
  'an event with an earlier state': [/^I19: .* with processing/, [{ status: 'processing' }]],
  'a second id for one event': [/^I19: .* several ids/, [{}, { eventId: 'evt_other' }]],
  'a retry with another body': [/^I19: .* several bodies/, [{}, { bodyDigest: 'other' }]],
  'a bad signature': [/^I19: .* bad signature/, [{ isVerified: false }]],
  'an event at another tenant': [/^I13: .* went to south/, [{}, { tenant: 'south' }]],
};

describe('checker.selftest: webhooks', () => {
  it('allows retries, duplicates and events before the end', () => {
    const received = [event(CONFIRMED, 'order.requires_action'), { isAccepted: false }, {}, {}];

    assert.deepEqual(findingsWith(received), []);
  });

  it('catches a cancelled order without order.failed', () => {
    const run = cleanRun();
    remove(run.others, (entry) => entry.type === 'webhook' && entry.eventType === 'order.failed');

    assert.match(findingsOf(run).join('\n'), /^I19: order.failed of .* was never delivered/);
  });

  for (const [what, [finding, received]] of Object.entries(PLANTED)) {
    it(`catches ${what}`, () => {
      assert.match(findingsWith(received).join('\n'), finding);
    });
  }
});

function findingsWith(received: readonly Partial<ReceivedEvent>[]): string[] {
  const run = cleanRun();
  remove(run.others, (entry) => entry.type === 'webhook' && entry.orderId === CONFIRMED);
  run.others.push(...received.map((fields) => ({ ...delivered, ...fields })));
  return findingsOf(run);
}
