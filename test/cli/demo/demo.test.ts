import assert from 'node:assert/strict';
import { join } from 'node:path';
import { startFakeStripe } from '../../support/fake-stripe/server.ts';
import { built } from '../../support/build.ts';
import { execute } from '../../support/process.ts';
import { temporalCli } from '../../support/temporal-cli.ts';

describe('npm run demo', function () {
  this.timeout(180_000); // builds, and starts a whole stack on a busy machine

  it('runs every scenario on its own stack with the right counts, and never calls the configured Stripe', async () => {
    await built();
    const { path } = await temporalCli();
    const script = join(import.meta.dirname, '../../../dist/cli/main.js');

    const stripe = await startFakeStripe();
    const payments = {
      PAYMENT_PROVIDER: 'stripe',
      STRIPE_API_URL: stripe.url,
      STRIPE_SECRET_KEY: stripe.secretKey,
    };

    // Rejects unless the exit code is 0.
    const { stdout, stderr } = await execute(process.execPath, [script, 'demo'], {
      env: { PATH: process.env['PATH'], TEMPORAL_CLI_PATH: path, ...payments },
    }).finally(() => stripe.close());

    assert.deepEqual(stripe.requests, []);
    const titles = [...stdout.matchAll(/^([0-9]+)\. (.*)$/gm)].map(([, number = '']) => number);
    assert.deepEqual(titles, ['1', '2', '3', '4', '5', '6', '7', '8', '9']);
    assert.equal(stdout.match(/request +\d+: 20[12] /g)?.length, 1);
    assert.equal(stdout.match(/request +\d+: 409 request-in-progress/g)?.length, 9);
    assert.match(stdout, /✓ Temporal has one workflow for the key/);
    assert.match(
      stdout,
      /Z +charge +(ORD-\w+):pay\n.* reserve +\1:inv\n.* release +\1:comp:inv\n.* refund +\1:comp:pay\n/,
    );
    assert.doesNotMatch(stdout, /✗|WRONG/);
    assert.ok([...stdout.matchAll(/✓/g)].length >= 18, stdout);
    assert.match(
      stdout,
      /\nEvery count is right: 7 orders, 6 charges, 3 refunds, 4 reservations, 1 release, 1 charge blocked, 1 reservation blocked, in [0-9]+ s\.\n$/,
    );
    assert.equal(stderr.match(/^Starting Postgres/gm)?.length, 1);
    assert.match(stdout, /arrives: (1 delayed call is|(?!1 )[0-9]+ delayed calls are) released/);
    assert.match(stderr, /worker was ended by SIGKILL\. Restarting in/);
    assert.match(stderr, /\nStopped\.\n$/);
  });
});
