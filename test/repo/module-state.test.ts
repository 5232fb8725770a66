import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { lintPlanted } from '../support/lint.ts';
import { workflowBundle } from '../support/workflow-bundle.ts';

const SHARED = 'All workflows share "kept". Keep state inside the workflow function.';

const CHANGES = [
  'let kept; export const note = (id) => { kept = id; };',
  'let kept = 0; export const next = () => kept++;',
  'const kept = new Map(); export const note = (id) => kept.set(id, 1);',
  'const kept = { ids: [] }; export const note = (id) => kept.ids?.push(id);',
  'const kept = {}; export const note = (id) => { (kept as any)[id] ??= 1; };',
  'const kept = {}; export const note = (more) => Object.assign(kept, more);',
  'import { kept } from "./other.ts"; export const forget = (id) => delete kept[id];',
  'export class Run { static kept = 0; }',
];

const ALLOWED = `const LIMITS = { a: [1] };
  export function run(seen = {}) { const own = [...LIMITS.a]; own.push(2); seen[LIMITS.a[0]] = own; }`;

describe('the modules that a worker loads once for all workflows', function () {
  this.timeout(180_000); // builds on a fresh machine
  let modules: string[];
  let findings: (file: string) => string[];

  before(async () => {
    const bundle = await readFile((await workflowBundle()).codePath, 'utf8');
    modules = [...new Set(bundle.match(/(?<="\.\/dist\/)[^"]+(?=\.js")/g))];
    const messagesOf = await lintPlanted([
      ...modules.map((name) => [`src/${name}.ts`, CHANGES[0]!] as const),
      ...CHANGES.map((code, n) => [`src/workflows/change-${n}.ts`, code] as const),
      ['src/workflows/allowed.ts', ALLOWED],
    ]);
    findings = (file) => messagesOf(file, 'local(no-module-state)');
  });

  it('are all under the lint rule against shared state', () => {
    assert.ok(modules.includes('workflows/place-order'));

    for (const name of modules) assert.deepEqual(findings(`src/${name}.ts`), [SHARED], name);
  });

  for (const [n, code] of CHANGES.entries()) {
    it(`may not say: ${code}`, () => {
      assert.deepEqual(findings(`src/workflows/change-${n}.ts`), [SHARED]);
    });
  }

  it('may read constants, and keep state inside a function', () => {
    assert.deepEqual(findings('src/workflows/allowed.ts'), []);
  });
});
