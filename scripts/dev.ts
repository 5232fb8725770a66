/** `npm run dev`: the stack of `npm start`, whose app is rebuilt and restarted after each edit in `src`. */
import { basename, join } from 'node:path';
import { Command } from 'commander';
import { build } from 'esbuild';
import { addEnvFileOption } from '../src/cli/env-file/option.ts';
import { PROCESS_SCRIPTS } from '../src/launcher/entry-points.ts';
import { stackSettings } from '../src/launcher/environment.ts';
import type { AppProcess, Restart } from '../src/launcher/launch-options.ts';
import { launch } from '../src/launcher/launcher.ts';
import type { Program } from '../src/launcher/process/server-process.ts';
import { stopOnSignal } from '../src/launcher/process/stop-on-signal.ts';
import { processEnvironment } from '../src/platform/config/config.ts';
import { reasonOf } from '../src/util/reason-of.ts';
import { buildProduct } from './build-product.ts';
import { buildFailure, runOnEdits } from './watch.ts';

/** By default, Temporal waits up to ten minutes before it repeats a failed workflow task on the fixed code. */
const TEMPORAL_CONFIG = ['history.workflowTaskRetryMaxInterval="1s"'];

const SERVICES = ['payment', 'inventory'] as const;

const env = processEnvironment();
const say = (line: string): void => void process.stdout.write(`${line}\n`);
const pathOf = (file: string): string => join(import.meta.dirname, '..', file);

const program = new Command('npm run dev --').description(
  'Like npm start, but restarts the app after each edit. TEMPORAL_DEBUG=1 opens the worker to a debugger.',
);
addEnvFileOption(program);
await program
  .action(develop)
  .parseAsync()
  .catch((error: unknown) => program.error(reasonOf(error)));

async function develop(): Promise<void> {
  const { config } = stackSettings(env);
  let restart: Restart | undefined;
  let running: LinkedCode = {};

  await runOnEdits(['src'], async () => {
    say('Building …');
    let code: LinkedCode;
    try {
      code = await link();
      await buildProduct([config.tracing ? 'traced' : 'untraced']);
    } catch (error) {
      const meanwhile = restart ? 'The last good code keeps running.' : 'Waiting for an edit.';
      say(`${buildFailure(error)} ${meanwhile}`);
      return;
    }
    const changedServices = SERVICES.filter((name) => code[name] !== running[name]);
    running = code;
    if (restart === undefined) restart = await start();
    else await restart(['api', 'worker', ...changedServices]);
  });
}

/** Resolves once the stack is ready. This process ends with the stack. */
function start(): Promise<Restart> {
  return new Promise((onReady) => {
    const options = { env, programOf, say, signal: stopOnSignal(say) };
    void launch({ ...options, onReady, temporalConfig: TEMPORAL_CONFIG }).then((exitCode) =>
      process.exit(exitCode),
    );
  });
}

function programOf(name: AppProcess): Program {
  const hasWorker = name === 'app' || name === 'worker';
  const isDebugged = hasWorker && /^(?:1|t|true)$/i.test(env['TEMPORAL_DEBUG'] ?? '');
  return {
    script: pathOf(`dist/${PROCESS_SCRIPTS[name]}.js`),
    nodeOptions: isDebugged ? ['--inspect'] : [],
  };
}

/** A digest of each process's code. */
type LinkedCode = Partial<Record<AppProcess, string>>;

/** Follows the imports, which the build does not. A missing file or export would otherwise stop the app. */
async function link(): Promise<LinkedCode> {
  const { outputFiles } = await build({
    entryPoints: Object.entries({ ...PROCESS_SCRIPTS, workflows: 'workflows/index' }).map(
      ([name, script]) => ({ in: pathOf(`src/${script}.ts`), out: name }),
    ),
    outdir: 'unused',
    write: false,
    bundle: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
    logLevel: 'error',
  });
  return Object.fromEntries(outputFiles.map(({ path, hash }) => [basename(path, '.js'), hash]));
}
