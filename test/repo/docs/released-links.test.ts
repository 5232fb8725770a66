import assert from 'node:assert/strict';
import { join } from 'node:path';
import { ROOT } from '../../support/build.ts';
import { headingsOf } from '../../support/markdown.ts';

/** The last release's alerts and `doctor` link to these headings. A shop's copy of the rules may stay loaded. */
const ALERTS = [
  'an-unreadable-payment',
  'apifails',
  'moneykept',
  'noworker',
  'openordersunknown',
  'orderdisputed',
  'orderneedsperson',
  'orderoverpaid',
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

/** The other links in its messages, comments and examples. */
const OTHERS = [
  'change-the-workflow.md#add-a-step',
  'demo.md#who-gets-the-demo-tokens',
  'deployment.md#behind-a-reverse-proxy',
  'deployment.md#managed-and-shared-servers',
  'downstream.md#what-the-tools-ask-for',
  'performance.md#choose-a-step-mode',
  'your-shop.md#your-inventory',
  'your-shop.md#your-payment-provider',
];

describe('a link of the last release', () => {
  it('still finds its heading', () => {
    const links = [...ALERTS.map((heading) => `alerts.md#${heading}`), ...OTHERS];

    const dead = links.filter((link) => {
      const [page = '', heading = ''] = link.split('#');
      return !headingsOf(join(ROOT, 'docs', page)).includes(heading);
    });

    assert.deepEqual(dead, []);
  });
});
