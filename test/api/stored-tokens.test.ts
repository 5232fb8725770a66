import assert from 'node:assert/strict';
import { createStoredTokens } from '../../src/api/hooks/stored-tokens.ts';
import type { Client } from '../../src/platform/tokens/client-store.ts';

const ACME: Client = { kind: 'tenant', name: 'acme' };

describe('tokens kept in Postgres', () => {
  const nothing = (): void => undefined;

  /** A store with one token, `good`, that counts its queries. */
  function world() {
    const state = { nowMs: 0, asked: 0, good: true, down: false };
    const tokens = createStoredTokens(
      {
        find: (digest) => {
          state.asked += 1;
          if (state.down) return Promise.reject(new Error('down'));
          return Promise.resolve(state.good && digest === 'good' ? ACME : undefined);
        },
      },
      () => state.nowMs,
    );
    return { state, tokens };
  }

  it('are queried once in two seconds, however many requests come', async () => {
    const { state, tokens } = world();

    const found = await Promise.all(
      Array.from({ length: 1_000 }, () => tokens.find('good', nothing)),
    );
    state.nowMs = 1_999;
    await tokens.find('good', nothing);

    assert.deepEqual(new Set(found), new Set([ACME]));
    assert.equal(state.asked, 1);
  });

  it('work for at most two seconds after a revocation', async () => {
    const { state, tokens } = world();
    await tokens.find('good', nothing);
    state.good = false;

    state.nowMs = 1_999;
    assert.deepEqual(await tokens.find('good', nothing), ACME);
    state.nowMs = 2_000;
    assert.equal(await tokens.find('good', nothing), undefined);
    assert.equal(await tokens.find('good', nothing), undefined);
  });

  it('expire from the start of the query, however late Postgres responds', async () => {
    const state = { nowMs: 0, asked: 0 };
    const tokens = createStoredTokens(
      {
        find: () => {
          state.asked += 1;
          state.nowMs += 1_500;
          return Promise.resolve(ACME);
        },
      },
      () => state.nowMs,
    );
    await tokens.find('good', nothing);

    state.nowMs = 2_000;
    await tokens.find('good', nothing);

    assert.equal(state.asked, 2);
  });

  it('work as soon as they are created, because a miss is not cached', async () => {
    const { state, tokens } = world();
    state.good = false;
    assert.equal(await tokens.find('good', nothing), undefined);

    state.good = true;

    assert.deepEqual(await tokens.find('good', nothing), ACME);
  });

  it('fail while Postgres is down, unless they are cached', async () => {
    const { state, tokens } = world();
    await tokens.find('good', nothing);
    state.down = true;

    assert.deepEqual(await tokens.find('good', nothing), ACME);
    await assert.rejects(tokens.find('unknown', nothing), /down/);
    state.nowMs = 2_000;
    await assert.rejects(tokens.find('good', nothing), /down/);

    state.down = false;
    assert.deepEqual(await tokens.find('good', nothing), ACME);
  });

  it('are not queried after too many guesses, unless they were valid before', async () => {
    const { state, tokens } = world();
    const tooMany = (): void => {
      throw new Error('too many');
    };
    await tokens.find('good', nothing);

    state.nowMs = 2_000;
    assert.deepEqual(await tokens.find('good', tooMany), ACME);
    await assert.rejects(tokens.find('guess', tooMany), /too many/);

    assert.equal(state.asked, 2);
  });
});
