import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { HAS_ADDED_STEPS } from '../../support/added-steps.ts';
import { ROOT } from '../../support/build.ts';
import { filesBelow } from '../../support/repository.ts';
import { blocksOf } from '../../support/shell.ts';

describe('the tutorial', () => {
  const page = readFileSync(join(ROOT, 'docs/tutorial.md'), 'utf8');

  it('writes exactly the files of the subscription example', () => {
    const cwd = join(ROOT, 'examples/subscription');
    const names = filesBelow('examples/subscription').map((file) => basename(file));

    const written = [...page.matchAll(/^cat > (\S+) <<'FILE'\n(.*?)^FILE$/gms)];

    assert.deepEqual(
      Object.fromEntries(written.map(([, name = '', text]) => [name, text])),
      Object.fromEntries(names.map((name) => [name, readFileSync(join(cwd, name), 'utf8')])),
    );
  });

  it('shows a line of a patch that still applies', () => {
    const patch = 'examples/loyalty-points/add-step.patch';
    const guide = readFileSync(join(ROOT, 'docs/change-the-workflow.md'), 'utf8');
    const [, line = ''] =
      /^```ts\n(const award = await saga\.step\('points'.*)$/m.exec(guide) ?? [];
    const text = readFileSync(join(ROOT, patch), 'utf8');

    assert.ok(line !== '' && text.includes(line));
    // A fork's own steps change the lines around the patch.
    if (!HAS_ADDED_STEPS) execFileSync('git', ['apply', '--check', patch], { cwd: ROOT });
  });
});

describe('"Change the workflow"', () => {
  it('shows only code that the patch has', () => {
    const unindented = (text: string) => text.replaceAll(/^\+? */gm, '');
    const shown = blocksOf(readFileSync(join(ROOT, 'docs/change-the-workflow.md'), 'utf8'), 'ts');
    const patch = readFileSync(join(ROOT, 'examples/loyalty-points/add-step.patch'), 'utf8');

    assert.match(shown.join(), /result: .*startOrderRuns/s);
    for (const block of shown) assert.ok(unindented(patch).includes(unindented(block)), block);
  });
});
