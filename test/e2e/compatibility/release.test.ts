import assert from 'node:assert/strict';
import { sharedStack } from '../../support/stack.ts';
import { currentFacts, KINDS, lostFacts } from './facts.ts';
import type { Facts } from './facts.ts';
import { assertOnlyIntended, releasedFacts, releasedOpenApi } from './last-release.ts';
import { openApiBreaks } from './openapi-breaks.ts';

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
