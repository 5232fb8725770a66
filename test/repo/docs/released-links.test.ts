import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../support/build.ts';
import { headingsOf } from '../../support/markdown.ts';

/** The alerts of 0.8.0 link to these anchors of the runbook, and so does its `doctor`. A shop's copy of the rules may stay loaded. */
const MOVED_TO_ALERTS = [
  'an-unreadable-payment',
  'apifails',
  'moneykept',
  'noworker',
  'openordersunknown',
  'orderdisputed',
  'orderneedsperson',
  'ordersdonotend',
  'overloaded',
  'paymentneedsoperator',
  'paymentsweepbehind',
  'reconcilerfails',
  'refundneedsoperator',
  'retentiontooshort',
  'servicefails',
  'serviceunavailable',
  'stepswaitforlimit',
  'undofails',
  'webhookendpointfails',
  'webhooksbehind',
  'workersbehind',
];

/** The other links in the messages, comments and examples of 0.8.0. */
const HEADINGS = [
  'architecture.md#how-an-order-counts-a-resolve',
  'change-the-workflow.md#add-a-step',
  'deployment.md#behind-a-reverse-proxy',
  'deployment.md#managed-and-shared-servers',
  'downstream.md#what-the-tools-ask-for',
  'operations.md#who-pays-after-a-resolve',
  'performance.md#choose-a-step-mode',
  'your-shop.md#your-inventory',
  'your-shop.md#your-payment-provider',
];

/** The runbook's own sections that say what to do about an alert. The other anchors are beside a link to the alerts. */
const SECTIONS: Readonly<Record<string, string>> = {
  moneykept: 'Money kept',
  orderdisputed: 'A dispute',
  orderneedsperson: 'A stuck compensation',
  refundneedsoperator: 'A stuck refund',
};

const pathOf = (page: string): string => join(ROOT, 'docs', page);

describe('a link of the last release', () => {
  it('to a heading still finds it', () => {
    const dead = HEADINGS.filter((link) => {
      const [page = '', heading = ''] = link.split('#');
      return !headingsOf(pathOf(page)).includes(heading);
    });

    assert.deepEqual(dead, []);
  });

  it('to an alert in the runbook leads to its procedure, or to the page of the alerts', () => {
    const sections = readFileSync(pathOf('operations.md'), 'utf8').split('\n## ');
    const alerts = headingsOf(pathOf('alerts.md'));

    const dead = MOVED_TO_ALERTS.filter((anchor) => {
      const section = sections.find((text) => text.includes(`<a id="${anchor}"></a>`)) ?? '';
      const title = SECTIONS[anchor];
      return title === undefined
        ? !section.includes('](alerts.md)') || !alerts.includes(anchor)
        : !section.startsWith(`${title}\n`);
    });

    assert.deepEqual(dead, []);
  });
});
