import assert from 'node:assert/strict';
import { command } from './command.ts';

describe('a command that ignores the local stack', () => {
  const DATABASE_URL = 'postgres://127.0.0.1:1/other';
  const TEMPORAL_ADDRESS = '127.0.0.1:1';

  for (const line of ['list', 'list --operator', 'stock list', 'explain k1', 'audit']) {
    it(`names the variable that is the cause, in "${line}"`, async () => {
      for (const [env, cause] of [
        [{ DATABASE_URL }, 'DATABASE_URL is set'],
        [{ TEMPORAL_ADDRESS }, 'TEMPORAL_ADDRESS is set'],
        [{ DATABASE_URL, TEMPORAL_ADDRESS }, 'DATABASE_URL and TEMPORAL_ADDRESS are set'],
      ] as const) {
        const { exitCode, err } = await command(env, line.split(' '));

        assert.equal(exitCode, 2, err);
        assert.ok(err.includes(`${cause}, so a stack on this machine is ignored`), err);
        assert.doesNotMatch(err, /folder/);
      }
    });
  }
});
