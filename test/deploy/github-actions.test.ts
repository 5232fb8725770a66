import assert from 'node:assert/strict';
import { ROOT } from '../support/build.ts';
import { execute, runProcess } from '../support/process.ts';

describe('the GitHub Actions workflow', () => {
  before(() =>
    execute('actionlint', ['-version']).catch((cause: unknown) => {
      throw new Error('actionlint must be on PATH.', { cause });
    }),
  );

  it('passes actionlint', async () => {
    const { exitCode, output } = await runProcess('actionlint', ['.github/workflows/ci.yml'], {
      cwd: ROOT,
    });

    assert.deepEqual({ exitCode, output }, { exitCode: 0, output: '' });
  });
});
