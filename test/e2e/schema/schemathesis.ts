import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { cacheFolder } from '../../../src/launcher/temporal/cli.ts';
import { execute, runProcess } from '../../support/process.ts';

const FOLDER = import.meta.dirname;

export interface SchemathesisOptions {
  /** The base URL of the API. */
  readonly api: string;
  readonly seed: number;
  readonly maxSeconds: number;
  /** A folder for its report. */
  readonly folder: string;
}

/** One request that Schemathesis sent, and its result. */
export interface Interaction {
  readonly operation: string;
  readonly status: number;
  /** The order in the response's Location header. */
  readonly orderId: string | undefined;
}

export interface SchemathesisRun {
  readonly exitCode: number | null;
  readonly output: string;
  readonly interactions: readonly Interaction[];
}

/** Runs Schemathesis with all checks for the given time. */
export async function runSchemathesis(options: SchemathesisOptions): Promise<SchemathesisRun> {
  const { api, seed, maxSeconds, folder } = options;
  const report = join(folder, `seed-${seed}.ndjson`);
  const args = [
    ['--config-file', 'schemathesis.toml', 'run', `${api}/openapi.json`, '--checks', 'all'],
    ['--seed', String(seed), '--max-time', String(maxSeconds), '--no-color'],
    ['--report-ndjson-path', report, '--generation-database', 'none'],
  ];
  const program = join(await installed(), 'bin', 'schemathesis');
  const { exitCode, output } = await runProcess(program, args.flat(), { cwd: FOLDER });
  return { exitCode, output, interactions: existsSync(report) ? await readReport(report) : [] };
}

/** Returns a cached virtual environment for the current requirements, and creates it if needed. */
async function installed(): Promise<string> {
  const requirements = await readFile(join(FOLDER, 'requirements.txt'));
  const digest = createHash('sha256').update(requirements).digest('hex').slice(0, 12);
  const cache = await cacheFolder(process.env['XDG_CACHE_HOME'], '.cache');
  const folder = resolve(cache, `schemathesis-${digest}`);
  const mark = join(folder, 'complete');
  if (existsSync(mark)) return folder;
  await rm(folder, { recursive: true, force: true });
  await run('python3', ['-m', 'venv', folder]);
  await run(join(folder, 'bin', 'python'), [
    ...['-m', 'pip', 'install', '--quiet', '--disable-pip-version-check'],
    ...['--require-hashes', '--only-binary=:all:'],
    ...['--requirement', join(FOLDER, 'requirements.txt')],
  ]);
  await writeFile(mark, '');
  return folder;
}

async function run(command: string, args: readonly string[]): Promise<void> {
  await execute(command, args).catch((cause: unknown) => {
    throw new Error(`${command} failed. Python 3.15 with pip is needed.`, { cause });
  });
}

interface Recorded {
  readonly request: { readonly method: string; readonly uri: string };
  readonly response: {
    readonly status_code: number;
    readonly headers: Readonly<Record<string, readonly string[]>>;
  } | null;
}

/** The report has one event per line. A ScenarioFinished event lists the scenario's requests. */
async function readReport(path: string): Promise<readonly Interaction[]> {
  const lines = (await readFile(path, 'utf8')).trimEnd().split('\n');
  return lines.flatMap((line) => {
    const event = JSON.parse(line) as {
      ScenarioFinished?: { recorder?: { interactions?: Record<string, Recorded> } };
    };
    const recorded = Object.values(event.ScenarioFinished?.recorder?.interactions ?? {});
    return recorded.map(({ request, response }) => ({
      operation: `${request.method} ${new URL(request.uri).pathname}`,
      status: response?.status_code ?? 0,
      orderId: /^\/orders\/(ORD-[0-9a-f]{32})$/.exec(response?.headers['location']?.[0] ?? '')?.[1],
    }));
  });
}
