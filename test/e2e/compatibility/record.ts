/** `npm run compatibility:record -- <commit>`: stores the public interface of a release, once. */
import { execFileSync } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { Runtime } from '@temporalio/worker';
import { mochaGlobalTeardown } from '../../support/global.js';
import { sharedStack } from '../../support/stack.js';
import { currentFacts } from './facts.js';

const git = (...args: string[]): string => execFileSync('git', args, { encoding: 'utf8' });

const [commit] = process.argv.slice(2);
if (commit === undefined) throw new Error('Name the released commit.');
const changed = git(
  'diff',
  '--name-only',
  commit,
  '--',
  'src',
  '.env.example',
  'docker-compose.yml',
);
if (changed !== '') throw new Error(`The product differs from ${commit} in:\n${changed}`);

const manual = [
  'README.md',
  'CHANGELOG.md',
  'CONTRIBUTING.md',
  'test/README.md',
  'docs',
  'Dockerfile',
  'docker-compose.yml',
];
const mentions = git(
  'grep',
  '-IohE',
  'dist/[a-z/-]+\\.js|(npm run|npx) [a-z]+([:-][a-z]+)*',
  commit,
  '--',
  ...manual,
);
const documented = new Set([...mentions.split('\n'), 'npm run start', 'npm run test']);

try {
  const stack = await sharedStack();
  const all = await currentFacts(stack);
  const facts = {
    ...all,
    cli: withoutImplied(all.cli),
    variables: withoutImplied(all.variables),
    entryPoints: all.entryPoints.filter((entry) => documented.has(entry)),
  };
  const { json: openapi } = await stack.get('/openapi.json');
  const folder = new URL(`./releases/${commit}/`, import.meta.url);
  await mkdir(folder); // fails if the release is recorded already
  for (const [name, value] of Object.entries({ facts, openapi })) {
    await writeFile(new URL(`${name}.json`, folder), `${JSON.stringify(value, null, 2)}\n`);
  }
} finally {
  await mochaGlobalTeardown();
  // The runtime's log forwarding would keep Node alive.
  await Runtime.instance().shutdown();
}

/** Leaves out the facts that follow from a stronger one, to keep the file readable. */
function withoutImplied(facts: readonly string[]): string[] {
  return facts.filter((fact) => {
    const stronger = fact
      .replace(/ accepts .*/, ' accepts any text')
      .replace(/(?<=needs at most )\d+/, (count) => String(Number(count) - 1));
    return stronger === fact || !facts.includes(stronger);
  });
}
