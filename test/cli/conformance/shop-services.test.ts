import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { json } from 'node:stream/consumers';
import type { Finding } from '../../../src/cli/conformance/run-checks.ts';
import type { Body } from '../../../src/platform/downstream/response.ts';
import { startServer } from '../../support/local-server.ts';
import { command } from '../command.ts';
import { parseConformance } from '../program.ts';

type Trait =
  | 'is correct'
  | 'waits'
  | 'waits once'
  | 'rejects everything'
  | 'rejects with another type'
  | 'forgets rejections'
  | 'forgets keys'
  | 'leaves no tombstone'
  | 'compensates twice'
  | 'returns another key'
  | 'compares bodies'
  | 'requires a user'
  | 'ignores compensations'
  | 'has large details'
  | 'declines with 201'
  | 'has a status of its own'
  | 'lets its framework check the key'
  | 'needs no key';

type Reply = readonly [number, object];

const REFUSED = ['--refused-body', '{"amount":1}'];

describe('conformance of a shop’s checks and steps:', () => {
  for (const [kind, traits, clause] of [
    ['custom', ['is correct'], undefined],
    ['custom', ['waits'], undefined],
    ['custom', ['waits once'], undefined],
    ['custom', ['rejects everything'], undefined],
    ['custom', ['rejects everything', 'rejects with another type'], 'step'],
    ['custom', ['forgets rejections'], 'refusal'],
    ['custom', ['forgets keys'], 'race'],
    ['custom', ['leaves no tombstone'], 'tombstone'],
    ['custom', ['compensates twice'], 'undo'],
    ['custom', ['compensates twice'], 'undo-race'],
    ['custom', ['returns another key'], 'step'],
    ['custom', ['compares bodies'], 'restore'],
    ['custom', ['waits', 'requires a user'], 'restore'],
    ['custom', ['ignores compensations'], 'after-undo'],
    ['custom', ['waits', 'ignores compensations'], 'pending-void'],
    ['custom', ['has a status of its own'], 'step'],
    ['custom', ['lets its framework check the key'], undefined],
    ['custom', ['needs no key'], 'key-required'],
    ['check', ['declines with 201'], 'step'],
    ['check', ['has a status of its own'], 'step'],
    ['check', ['forgets keys'], undefined],
    ['check', ['rejects everything'], undefined],
    ['check', ['waits once'], 'step'],
    ['check', ['returns another key'], 'step'],
    ['check', ['compares bodies'], 'restore'],
    ['check', ['rejects with another type'], 'refusal'],
  ] as const) {
    it(`a ${kind} service that ${traits.join(' and ')} breaks ${clause ?? 'nothing'}`, async () => {
      const { exitCode, out } = await run(kind, traits, '--json', ...REFUSED);

      const broken = (JSON.parse(out) as Finding[]).filter(({ isKept }) => isKept === false);
      assert.equal(exitCode, clause === undefined ? 0 : 1, out);
      assert.ok(clause === undefined || broken.some((one) => one.clause === clause), out);
    });
  }

  for (const kind of ['check', 'custom']) {
    it(`${kind} needs only a URL, and says what it did not check`, async () => {
      const { exitCode, out } = await run(kind, ['has large details']);

      assert.equal(exitCode, 0, out);
      assert.match(out, /^- +refusal .*\n +not checked: it needs a --refused-body$/m);
      assert.match(out, /warning: the worker drops these details/);
      assert.equal(out.match(/no ledger/g)?.length, kind === 'custom' ? 1 : undefined);
    });

    it(`${kind} names a field that a success must not have`, async () => {
      const { exitCode, out } = await run(kind, ['has a status of its own']);

      assert.equal(exitCode, 1);
      assert.match(out, /it has "status", but a success has only/);
    });

    it(`${kind} warns unless it has seen a rejection`, async () => {
      const warning = /^warning: the service has rejected no order/m;
      const { exitCode, out } = await run(kind, ['is correct']);

      assert.equal(exitCode, 0);
      assert.match(out, warning);
      assert.match((await run(kind, ['is correct'], '--json')).err, warning);
      assert.doesNotMatch((await run(kind, ['is correct'], ...REFUSED)).out, warning);
      assert.doesNotMatch((await run(kind, ['rejects everything'])).out, warning);
    });

    it(`${kind} rejects wrong options, and names an unreachable URL without its password`, async () => {
      const { url, close } = await startServer(({ socket }) => socket.destroy());
      const args = [kind, '--url', `${url.replace('//', '//shop:secret@')}/own`];

      const { exitCode, err } = await command({}, ['conformance', ...args]).finally(close);

      assert.equal(exitCode, 2);
      assert.ok(err.includes(`${url}/own is unreachable`), err);
      assert.throws(() => parseConformance([kind]), /--url is required/);
      assert.throws(() => parseConformance([...args, '--undone', 'x']), /applies only to/);
    });
  }
});

async function run(kind: string, traits: readonly Trait[], ...options: string[]) {
  const { step, compensate } = createService((trait) => traits.includes(trait));
  const calls = new Set<string>();
  const { url, close } = await startServer((request, response) => {
    calls.add(`${request.method} ${request.url}`);
    const key = String(request.headers['idempotency-key'] ?? '');
    json(request)
      .then((body) =>
        request.url === '/own/?k=v' ? step(key, body as Body) : compensate(body as Body),
      )
      .then(([status, body]) => response.writeHead(status).end(JSON.stringify(body)))
      .catch(() => response.destroy());
  });
  const args = ['conformance', kind, '--url', `${url}/own/?k=v`, '--patience', '0', ...options];
  const result = await command({}, args).finally(close);
  const compensations = kind === 'custom' ? ['POST /own/compensations?k=v'] : [];
  assert.deepEqual(calls, new Set(['POST /own/?k=v', ...compensations]));
  return result;
}

function createService(has: (trait: Trait) => boolean) {
  const steps = new Map<unknown, { readonly userId: unknown; readonly reply: Reply }>();
  const compensated = new Set<unknown>();
  const problem = (status: number, slug: string): Reply => [status, { type: `/problems/${slug}` }];

  function decide(key: string, { amount }: Body, isRepeat: boolean): Reply {
    const stepKey = has('returns another key') ? key.split('#')[0] : key;
    if (has('rejects everything') || amount === 1) {
      return problem(422, has('rejects with another type') ? 'no' : 'order-rejected');
    }
    if (has('waits') || (has('waits once') && !isRepeat))
      return [202, { stepKey, status: 'pending' }];
    if (has('declines with 201')) return [201, { stepKey, status: 'declined' }];
    if (has('has a status of its own')) return [200, { stepKey, status: 'issued' }];
    const label = randomUUID().repeat(has('has large details') ? 100 : 1);
    return [201, { stepKey, details: { label } }];
  }

  function step(key: string, body: Body): Reply {
    const { userId } = body;
    const earlier = has('forgets keys') ? undefined : steps.get(key);
    if (key === '' && has('lets its framework check the key'))
      return [422, { detail: [{ type: 'missing' }] }];
    if (key === '' && !has('needs no key')) return problem(400, 'idempotency-key-missing');
    if (has('requires a user') && userId === null) return problem(422, 'order-rejected');
    if (compensated.has(key) && !has('ignores compensations')) return problem(409, 'step-voided');
    if (has('compares bodies') && earlier && earlier.userId !== userId)
      return problem(409, 'idempotency-key-reused');
    if (earlier && earlier.reply[0] !== 202) return earlier.reply;
    const reply = decide(key, body, earlier !== undefined);
    if (reply[0] !== 422 || !has('forgets rejections')) steps.set(key, { userId, reply });
    return reply;
  }

  function compensate({ stepKey }: Body): Reply {
    const isRepeat = compensated.has(stepKey) && !has('compensates twice');
    if (steps.has(stepKey) || !has('leaves no tombstone')) compensated.add(stepKey);
    if ((steps.get(stepKey)?.reply[0] ?? 404) > 201) return [200, { outcome: 'voided' }];
    return [200, { outcome: isRepeat ? 'already-compensated' : 'compensated' }];
  }

  return { step, compensate };
}
