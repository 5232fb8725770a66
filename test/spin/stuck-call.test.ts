import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../support/cleanup.ts';
import { ROOT } from '../support/build.ts';
import { fileOfPackage } from '../support/debian-package.ts';
import { execute } from '../support/process.ts';

const MODEL = readFileSync(join(import.meta.dirname, 'stuck-call.pml'), 'utf8');
const GUARDS = [...MODEL.matchAll(/^ +([A-Z_]+),? +\/\* (\S+):/gm)].map(
  ([, name = '', file = '']) => ({ name, file }),
);

describe('the Spin model of a stuck call', () => {
  let spin: string;

  before(async () => {
    spin = await fileOfPackage('spin', (root) =>
      Promise.resolve([join(root, 'usr/bin/spin')].find(existsSync)),
    );
  });

  /** @returns the verifier's report. Its exit code says nothing. */
  async function verify(...defines: string[]): Promise<string> {
    const cwd = temporaryFolder('spin');
    const options = { cwd, env: { PATH: process.env['PATH'] } };
    try {
      await writeFile(join(cwd, 'model.pml'), MODEL);
      await execute(spin, [...defines, '-a', 'model.pml'], options);
      await execute('gcc', ['-DSAFETY', '-w', '-o', 'pan', 'pan.c'], options);
      return (await execute(join(cwd, 'pan'), ['-n'], options)).output;
    } finally {
      await rm(cwd, { recursive: true });
    }
  }

  it('pays the customer exactly once, and leaves no run waiting', async () => {
    const report = await verify();

    assert.match(report, /errors: 0$/m);
    assert.doesNotMatch(report, /depth too small|not completed/);
  });

  it('names an existing file for each guard', () => {
    const used = new Set(MODEL.match(/(?<=\bON\()[A-Z_]+/g));

    assert.ok(used.size > 0);
    assert.deepEqual(new Set(GUARDS.map(({ name }) => name)), used);
    assert.deepEqual(
      GUARDS.filter(({ file }) => !existsSync(join(ROOT, file))),
      [],
    );
  });

  for (const { name } of GUARDS) {
    it(`fails without the guard ${name}`, async () => {
      assert.match(await verify(`-DOFF=${name}`), /^pan:1: assertion violated/m);
    });
  }
});
