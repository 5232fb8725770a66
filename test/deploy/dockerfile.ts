/** Replays the Dockerfile without a Docker engine. This machine's system and Node stand in for the base image. */
import { cp, mkdir, readFile, stat } from 'node:fs/promises';
import { basename, delimiter, dirname, join, relative, resolve } from 'node:path';
import { ROOT } from '../support/build.js';
import { USER_PATH } from '../support/packages.js';
import { execute } from '../support/process.js';

export interface Image {
  /** The folder with the files that the Dockerfile adds to the base image. */
  readonly root: string;
  /** The Node binary, in a `bin` folder that also has npm. */
  readonly node: string;
  readonly workdir: string;
  readonly user: string;
  readonly env: Readonly<Record<string, string>>;
  readonly command: readonly string[];
}

/** The stages so far, by name. */
type Stages = ReadonlyMap<string, Image>;

/**
 * Builds each stage in its own folder below `folder`.
 *
 * @returns the last stage.
 * @throws Error if a step fails, or uses syntax that the replay does not know.
 */
export async function replayDockerfile(folder: string, node: string): Promise<Image> {
  const stages = new Map<string, Image>();
  let name = '';
  for (const line of await linesOf('Dockerfile')) {
    const [, instruction = '', text = ''] = /^(\w+) +(.*)$/.exec(line) ?? [];
    if (instruction === 'FROM') {
      if (!text.startsWith('node:')) throw new Error(`The replay needs a Node base: ${line}`);
      name = / AS (\S+)$/.exec(text)?.[1] ?? String(stages.size);
      const root = join(folder, name);
      stages.set(name, { root, node, workdir: '/', user: '0:0', env: {}, command: [] });
      continue;
    }
    const stage = stages.get(name);
    if (stage === undefined) throw new Error(`No FROM comes before: ${line}`);
    stages.set(name, { ...stage, ...(await apply(instruction, text, stage, stages)) });
  }
  const image = stages.get(name);
  if (image === undefined) throw new Error('The Dockerfile has no stage.');
  return image;
}

/** @returns what the instruction changes in the stage's settings. */
async function apply(
  instruction: string,
  text: string,
  stage: Image,
  stages: Stages,
): Promise<Partial<Image>> {
  switch (instruction) {
    case 'WORKDIR': {
      const workdir = resolve(stage.workdir, text);
      await execute('install', ['-d', '-m', '755', stage.root, join(stage.root, workdir)]);
      return { workdir };
    }
    case 'ENV': {
      if (!/^(\w+=[^\s"'$]*\s*)+$/.test(text)) throw new Error(`Cannot replay ENV ${text}`);
      const pairs = text.split(/\s+/).map((pair) => pair.split(/=(.*)/, 2) as [string, string]);
      return { env: { ...stage.env, ...Object.fromEntries(pairs) } };
    }
    case 'USER':
      return { user: text };
    case 'CMD':
      return { command: JSON.parse(text) as string[] };
    case 'COPY':
      await copy(text.split(/\s+/), stage, stages);
      return {};
    case 'RUN':
      // It would change this machine, whose own system packages stand in for those of the image.
      if (!text.startsWith('apt-get ')) await run(text, stage);
      return {};
    default:
      throw new Error(`Cannot replay ${instruction} ${text}`);
  }
}

/** Runs a step in the stage's working folder. It has no root of its own, so it must use relative paths. */
async function run(script: string, { root, node, workdir, env }: Image): Promise<void> {
  if (/(^|[\s='"])\//.test(script)) throw new Error(`Cannot replay an absolute path: ${script}`);
  await execute('sh', ['-c', `umask 022 && ${script}`], {
    cwd: join(root, workdir),
    env: { ...process.env, PATH: [dirname(node), USER_PATH].join(delimiter), ...env },
  });
}

async function copy(words: readonly string[], stage: Image, stages: Stages): Promise<void> {
  const flags = words.filter((word) => word.startsWith('--'));
  const flag = (name: string): string | undefined =>
    flags.find((word) => word.startsWith(`--${name}=`))?.slice(name.length + 3);
  const [from, mode] = [flag('from'), flag('chmod')];
  const base = from === undefined ? ROOT : stages.get(from)?.root;
  if (base === undefined || flags.some((word) => !/^--(from|chmod)=/.test(word))) {
    throw new Error(`Cannot replay COPY ${words.join(' ')}`);
  }
  const isSent = from === undefined ? await contextFilter() : (): boolean => true;
  const destination = words.at(-1) ?? '';
  for (const source of words.slice(flags.length, -1).map((path) => join(base, path))) {
    if (!isSent(source)) throw new Error(`.dockerignore leaves out ${source}, which COPY needs.`);
    const isIntoFolder = destination.endsWith('/') && (await stat(source)).isFile();
    const path = resolve(stage.workdir, destination, isIntoFolder ? basename(source) : '');
    const target = join(stage.root, path);
    await mkdir(dirname(target), { recursive: true });
    await cp(source, target, { recursive: true, verbatimSymlinks: true, filter: isSent });
    if (mode !== undefined) await execute('chmod', ['-R', mode, target]);
  }
}

/** Whether Docker sends a file of the checkout to the build. The last pattern that matches it or a parent decides. */
async function contextFilter(): Promise<(path: string) => boolean> {
  const rules = (await linesOf('.dockerignore')).map((line) => {
    if (!/^!?[\w.*/-]+$/.test(line) || line.includes('**')) {
      throw new Error(`Cannot replay the pattern ${line} of .dockerignore.`);
    }
    const pattern = line.replace('!', '').replaceAll('.', '\\.').replaceAll('*', '[^/]*');
    return { isSent: line.startsWith('!'), pattern: new RegExp(`^${pattern}(/|$)`) };
  });
  return (path) =>
    rules.findLast(({ pattern }) => pattern.test(relative(ROOT, path)))?.isSent ?? true;
}

/** The lines of a file without comments. A backslash continues a line. */
async function linesOf(file: string): Promise<string[]> {
  const text = await readFile(join(ROOT, file), 'utf8');
  const lines = text.replaceAll(/^\s*#.*\n/gm, '').replaceAll('\\\n', '');
  return lines.split('\n').filter((line) => line.trim() !== '');
}
