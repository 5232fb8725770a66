import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../support/build.js';

describe('the tutorial', () => {
  it('writes exactly the files of the subscription example', () => {
    const cwd = join(ROOT, 'examples/subscription');
    const names = execFileSync('git', ['ls-files'], { cwd, encoding: 'utf8' }).trim().split('\n');
    const page = readFileSync(join(ROOT, 'docs/tutorial.md'), 'utf8');

    const written = [...page.matchAll(/^cat > (\S+) <<'FILE'\n(.*?)^FILE$/gms)];

    assert.deepEqual(
      Object.fromEntries(written.map(([, name = '', text]) => [name, text])),
      Object.fromEntries(names.map((name) => [name, readFileSync(join(cwd, name), 'utf8')])),
    );
  });
});
