import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { heal } from '../support/heal.ts';
import { ended } from '../support/money.ts';
import { execute, runProcess } from '../support/process.ts';
import { sharedStack } from '../support/stack.ts';
import type { RunningStack, WireResponse } from '../support/stack.ts';
import { until } from '../support/until.ts';

const ORDER = { userId: 'u1', amount: 1_000 };
describe('guarantee: tenants', () => {
  let stack: RunningStack;

  before(async function () {
    this.timeout(120_000); // builds, downloads and starts on a fresh machine
    stack = await sharedStack();
  });
  afterEach(() => heal(stack));

  /** Runs `order-saga clients` against the stack. @returns its output. */
  const clients = async (...args: string[]): Promise<string> => {
    const { PATH = '', DATA_DIR = '' } = stack.env;
    const { stdout } = await execute(process.execPath, ['dist/cli/main.js', 'clients', ...args], {
      env: { PATH, DATA_DIR },
    });
    return stdout.trim();
  };

  it('a new client can place orders immediately, and is rejected within seconds of being revoked', async () => {
    const name = `t-${randomUUID()}`;
    const token = await clients('add', name);
    const key = randomUUID();
    const untilRejected = (old: string) =>
      until(async () => (await stack.post(ORDER, { key, token: old })).status === 401);

    const placed = await stack.post(ORDER, { key, token });
    const fresh = await clients('rotate', name);
    const again = await stack.post(ORDER, { key, token: fresh });
    // Check the rotation before the revocation, which would invalidate both tokens.
    await untilRejected(token);
    await clients('revoke', name);
    await untilRejected(fresh);

    assert.equal(placed.status, 201);
    assert.deepEqual([again.status, again.text], [201, placed.text]);
    assert.deepEqual(await stack.payment.kinds(String(placed.json['orderId'])), ['charge']);
  });

  it('the clients command explains an error, and exits with 1 or 2', async () => {
    const failed = async (...args: string[]): Promise<[number | null, string]> => {
      const { PATH, DATA_DIR } = stack.env;
      const command = ['dist/cli/main.js', 'clients', ...args];
      const ran = await runProcess(process.execPath, command, { env: { PATH, DATA_DIR } });
      assert.equal(ran.stdout, '');
      return [ran.exitCode, ran.stderr];
    };

    const [unknown, what] = await failed('revoke', randomUUID());
    const [misused, usage] = await failed('remove', 'acme');

    assert.deepEqual([unknown, misused], [1, 2]);
    assert.match(what, /^There is no tenant/);
    assert.match(usage, /unknown command 'remove'.*order-saga clients --help/s);
  });

  it('another tenant’s order gets the same response as an unknown order, on every route', async () => {
    // Keep the order open, so that a cancel would change it.
    await stack.payment.faults([{ operation: 'charge', fault: 'hold' }]);
    const placed = await stack.post(ORDER, { headers: { prefer: 'respond-async' } });
    const theirs = String(placed.json['orderId']);
    const unknown = 'ORD-0123456789abcdef0123456789abcdef';
    const token = 'other-token';

    const body = { step: 'payment', why: 'w' };
    for (const [status, ask] of [
      [404, (id: string) => stack.get(`/orders/${id}`, token)],
      [404, (id: string) => stack.get(`/orders/${id}/events`, token)],
      [404, (id: string) => stack.send(`/orders/${id}/cancel`, { token })],
      [404, (id: string) => stack.send(`/orders/${id}/cancel`, { token, body: {} })],
      [403, (id: string) => stack.send(`/orders/${id}/undo/retry`, { token, body })],
      [403, (id: string) => stack.send(`/orders/${id}/undo/resolve`, { token, body })],
    ] as const) {
      const [one, other] = [await ask(theirs), await ask(unknown)];
      assert.equal(one.status, status, one.text);
      assert.deepEqual(comparable(one), comparable(other));
      assert.ok(!one.text.includes(theirs));
    }
    await heal(stack);
    assert.equal(await ended(stack, theirs), 'confirmed');
  });
});

/** Returns a response without its date and request ID. */
function comparable({ status, text, headers, json }: WireResponse) {
  const requestId = String(json['requestId']);
  const all = Object.fromEntries(headers);
  delete all['date'];
  assert.equal(all['x-request-id'], requestId);
  delete all['x-request-id'];
  return { status, headers: all, text: text.replace(requestId, '') };
}
