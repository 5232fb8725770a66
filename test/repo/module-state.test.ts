import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { ESLint } from 'eslint';
import { ROOT } from '../support/build.ts';
import { workflowBundle } from '../support/workflow-bundle.ts';

const RULE = 'local/no-module-state';

describe('the modules that a worker loads once for all workflows', function () {
  this.timeout(180_000); // builds on a fresh machine
  const eslint = new ESLint({
    cwd: ROOT,
    ruleFilter: ({ ruleId }) => ruleId === RULE,
  });

  async function findings(code: string): Promise<string[]> {
    const [result] = await eslint.lintText(code, { filePath: 'src/workflows/example.ts' });
    return result!.messages.map(({ message }) => message);
  }

  it('are all under the lint rule against shared state', async () => {
    const bundle = await readFile((await workflowBundle()).codePath, 'utf8');
    const modules = new Set(bundle.match(/(?<="\.\/dist\/)[^"]+(?=\.js")/g));
    assert.ok(modules.has('workflows/place-order'));

    for (const name of modules) {
      const config = (await eslint.calculateConfigForFile(`src/${name}.ts`)) as {
        rules: Record<string, unknown>;
      };
      assert.deepEqual(config.rules[RULE], [2], name);
    }
  });

  for (const code of [
    'let kept; export const note = (id) => { kept = id; };',
    'let kept = 0; export const next = () => kept++;',
    'const kept = new Map(); export const note = (id) => kept.set(id, 1);',
    'const kept = { ids: [] }; export const note = (id) => kept.ids?.push(id);',
    'const kept = {}; export const note = (id) => { (kept as any)[id] ??= 1; };',
    'const kept = {}; export const note = (more) => Object.assign(kept, more);',
    'import { kept } from "./other.js"; export const forget = (id) => delete kept[id];',
    'export class Run { static kept = 0; }',
  ]) {
    it(`may not say: ${code}`, async () => {
      assert.deepEqual(await findings(code), [
        'All workflows share "kept". Keep state inside the workflow function.',
      ]);
    });
  }

  it('may read constants, and keep state inside a function', async () => {
    const code = `const LIMITS = { a: [1] };
      export function run(seen = {}) { const own = [...LIMITS.a]; own.push(2); seen[LIMITS.a[0]] = own; }`;

    assert.deepEqual(await findings(code), []);
  });
});
