import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { createClientStore } from '../../../src/platform/tokens/client-store.ts';
import type { ClientStore } from '../../../src/platform/tokens/client-store.ts';
import { digestOfToken } from '../../../src/platform/tokens/tokens.ts';
import { createDatabase, lockWaiters } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { until } from '../../support/until.ts';
import { command } from '../command.ts';

describe('order-saga clients', () => {
  let database: TestDatabase;
  let store: ClientStore;
  const run = (...args: string[]) => command({ DATABASE_URL: database.url }, ['clients', ...args]);
  const whoHas = (token: string) => store.find(digestOfToken(token.trim()));
  const aName = (): string => `t-${randomUUID()}`;

  before(async () => {
    database = await createDatabase('orders');
    store = createClientStore(database.pool);
  });
  after(() => database.drop());

  it('adds a client, and prints a token that identifies it', async () => {
    const name = aName();

    const { exitCode, out } = await run('add', name);

    assert.equal(exitCode, 0);
    assert.match(out, /^osaga_[A-Za-z0-9_-]{43}\n$/);
    assert.deepEqual(await whoHas(out), { kind: 'tenant', name });
    assert.equal(await whoHas(`${out.trim().slice(0, -1)}!`), undefined);
  });

  it('adds a limited operator, and keeps its limits in lists and through a rotation', async () => {
    const name = aName();
    const limited = { kind: 'operator', name, tenant: 'acme', readOnly: true };

    const added = await run('add', name, '--operator', '--tenant', 'acme', '--read-only');
    assert.deepEqual(await whoHas(added.out), limited);
    assert.equal((await run('add', name, '--operator')).exitCode, 1);
    const rotated = await run('rotate', name, '--operator');

    assert.deepEqual([await whoHas(added.out), await whoHas(rotated.out)], [undefined, limited]);
    assert.match(
      (await run('list')).out,
      new RegExp(`operator +${name} .* tenant acme, read-only`),
    );
    await run('revoke', name, '--operator');
    assert.equal(await whoHas(rotated.out), undefined);
  });

  it('takes limits only for a new operator', async () => {
    for (const args of [
      ['add', 'ada', '--read-only'],
      ['add', 'ada', '--tenant', 'acme'],
      ['add', 'ada', '--operator', '--tenant', ''],
      ['rotate', 'ada', '--operator', '--read-only'],
    ]) {
      assert.equal((await run(...args)).exitCode, 2, args.join(' '));
    }
  });

  it('neither stores a token nor prints it again', async () => {
    const { out } = await run('add', aName(), '--operator');

    const { rows } = await database.pool.query('select * from client_tokens');
    const list = await run('list', '--all', '--json');

    const secret = out.trim().slice('osaga_'.length);
    assert.doesNotMatch(JSON.stringify(rows) + list.out, new RegExp(secret));
  });

  it('rejects a second client of the same kind and name', async () => {
    const name = aName();
    await run('add', name);

    const again = await run('add', name);
    const operator = await run('add', name, '--operator');

    assert.deepEqual([again.exitCode, again.out, operator.exitCode], [1, '', 0]);
    assert.match(again.err, /already exists/);
  });

  it('expires the old token at once on rotate', async () => {
    const name = aName();
    const old = await run('add', name);

    const fresh = await run('rotate', name);

    assert.equal(await whoHas(old.out), undefined);
    assert.deepEqual(await whoHas(fresh.out), { kind: 'tenant', name });
  });

  it('keeps the old token valid only during the overlap', async () => {
    const name = aName();
    const old = await run('add', name);

    const fresh = await run('rotate', name, '--overlap=1000');

    assert.deepEqual(await whoHas(old.out), { kind: 'tenant', name });
    await database.pool.query(
      "update client_tokens set expires_at = expires_at - interval '1000 s' where token_digest = $1",
      [digestOfToken(old.out.trim())],
    );
    assert.equal(await whoHas(old.out), undefined);
    assert.deepEqual(await whoHas(fresh.out), { kind: 'tenant', name });
  });

  it('never extends the expiry of a token on rotate', async () => {
    const name = aName();
    const old = await run('add', name);
    await run('rotate', name, '--overlap=1');

    await run('rotate', name, '--overlap=1000');

    await until(async () => (await whoHas(old.out)) === undefined);
  });

  it('revokes all tokens of a client, which can then be added again', async () => {
    const name = aName();
    const first = await run('add', name);
    const second = await run('rotate', name, '--overlap=1000');

    const { exitCode } = await run('revoke', name);

    assert.equal(exitCode, 0);
    assert.deepEqual([await whoHas(first.out), await whoHas(second.out)], [undefined, undefined]);
    assert.equal((await run('add', name)).exitCode, 0);
  });

  it('revokes only the token in --token', async () => {
    const name = aName();
    const first = await run('add', name);
    const second = await run('rotate', name, '--overlap=1000');
    const id = digestOfToken(first.out.trim()).slice(0, 12);

    await run('revoke', name, `--token=${id}`);

    assert.equal(await whoHas(first.out), undefined);
    assert.deepEqual(await whoHas(second.out), { kind: 'tenant', name });
    assert.equal((await run('revoke', name, `--token=${id}`)).exitCode, 1);
  });

  it('leaves other clients alone on rotate and revoke, even one of the same name', async () => {
    const name = aName();
    const tenant = await run('add', name);
    const operator = await run('add', name, '--operator');

    assert.equal((await run('rotate', aName())).exitCode, 1);
    assert.equal((await run('revoke', aName())).exitCode, 1);
    await run('revoke', name, '--operator');

    assert.deepEqual(await whoHas(tenant.out), { kind: 'tenant', name });
    assert.equal(await whoHas(operator.out), undefined);
  });

  it('lists clients, and revoked ones only with --all', async () => {
    const [good, gone] = [aName(), aName()];
    await run('add', good);
    await run('add', gone);
    await run('revoke', gone);

    const [list, all, json] = [
      await run('list'),
      await run('list', '--all'),
      await run('list', '--json'),
    ];

    assert.match(list.out, new RegExp(`^tenant +${good} +[0-9a-f]{12} +\\S+Z +-$`, 'm'));
    assert.ok(!list.out.includes(gone));
    assert.ok(all.out.includes(gone));
    const tokens = JSON.parse(json.out) as { name: string; kind: string; id: string }[];
    assert.ok(tokens.some(({ name, kind }) => name === good && kind === 'tenant'));
  });

  it('prints JSON with --json', async () => {
    const name = aName();

    const added = JSON.parse((await run('add', name, '--json')).out) as Record<string, string>;
    const revoked = JSON.parse((await run('revoke', name, '--json')).out) as object;

    assert.deepEqual(Object.keys(added), ['kind', 'name', 'tokenId', 'token']);
    assert.equal(digestOfToken(added['token']!).slice(0, 12), added['tokenId']);
    assert.deepEqual(revoked, { kind: 'tenant', name, revoked: 1 });
  });

  it('also revokes the token of a concurrent rotate', async () => {
    const name = aName();
    await run('add', name);

    const [fresh] = await atOnce(['rotate', name, '--overlap=1000'], ['revoke', name]);

    assert.equal(fresh?.exitCode, 0);
    assert.equal(await whoHas(fresh.out), undefined);
  });

  it('accepts only one of two concurrent adds', async () => {
    const name = aName();

    const added = await atOnce(['add', name], ['add', name]);

    assert.deepEqual(
      added.map(({ exitCode }) => exitCode),
      [0, 1],
    );
  });

  /** Runs a second command while the first has written its token and not committed it. */
  async function atOnce(first: string[], second: string[]) {
    const [lock, { pool }] = [7, database];
    await pool.query(`
      create function wait() returns trigger language plpgsql as $$
        begin perform pg_advisory_xact_lock_shared(${lock}); return new; end $$;
      create trigger wait before insert on client_tokens for each row execute function wait()`);
    const holder = await pool.connect();
    const areWaiting = async (count: number) => (await lockWaiters(pool)) === count;
    try {
      await holder.query(`select pg_advisory_lock(${lock})`);
      const running = [run(...first)];
      await until(() => areWaiting(1));
      running.push(run(...second));
      await until(() => areWaiting(2));
      await holder.query(`select pg_advisory_unlock(${lock})`);
      return await Promise.all(running);
    } finally {
      holder.release(true);
      await pool.query('drop function wait cascade');
    }
  }

  it('has a store that knows whether a tenant exists', async () => {
    const own = await createDatabase('orders');
    const empty = createClientStore(own.pool);
    try {
      const operator = { kind: 'operator', name: 'ada' } as const;
      const tenant = { kind: 'tenant', name: 'acme' } as const;

      assert.equal(await empty.hasTenants(), false);
      await empty.add(operator, digestOfToken('1'));
      assert.equal(await empty.hasTenants(), false);
      await empty.add(tenant, digestOfToken('2'));
      assert.equal(await empty.hasTenants(), true);
      await empty.revoke(tenant, undefined);
      assert.equal(await empty.hasTenants(), false);
    } finally {
      await own.drop();
    }
  });
});
