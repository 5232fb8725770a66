import assert from 'node:assert/strict';
import { sharedStack } from '../../support/stack.js';
import { currentFacts, KINDS, lostFacts } from './facts.js';
import type { Facts } from './facts.js';
import { assertOnlyIntended, releasedFacts, releasedOpenApi } from './last-release.js';
import { openApiBreaks } from './openapi-breaks.js';

describe('apart from the intended breaks, this build keeps the last release’s', () => {
  let openApi: object;
  let facts: Facts;

  before(async () => {
    const stack = await sharedStack();
    openApi = (await stack.get('/openapi.json')).json;
    facts = await currentFacts(stack);
  });

  it('HTTP API', async () =>
    assertOnlyIntended('http', await openApiBreaks(releasedOpenApi(), openApi)));

  for (const kind of KINDS) {
    it(kind, () => {
      const released = releasedFacts()[kind];

      assert.notDeepEqual(released, []);
      assertOnlyIntended(kind, lostFacts(released, facts[kind]));
    });
  }
});
