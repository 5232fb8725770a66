import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { sharedStack } from '../../support/stack.js';
import { currentFacts, KINDS, lostFacts } from './facts.js';
import type { Facts } from './facts.js';
import { openApiBreaks } from './openapi-breaks.js';

const RELEASES = new URL('./releases/', import.meta.url);

const stored = (file: string) =>
  JSON.parse(readFileSync(new URL(file, RELEASES), 'utf8')) as object;

describe('compatibility', () => {
  let openApi: object;
  let facts: Facts;

  before(async () => {
    const stack = await sharedStack();
    openApi = (await stack.get('/openapi.json')).json;
    facts = await currentFacts(stack);
  });

  for (const release of readdirSync(RELEASES)) {
    it(`keeps the HTTP API of ${release}`, () => {
      assert.deepEqual(openApiBreaks(stored(`${release}/openapi.json`), openApi), []);
    });

    for (const kind of KINDS) {
      it(`keeps the ${kind} of ${release}`, () => {
        const released = (stored(`${release}/facts.json`) as Facts)[kind];

        assert.notDeepEqual(released, []);
        assert.deepEqual(lostFacts(released, facts[kind]), []);
      });
    }
  }
});
