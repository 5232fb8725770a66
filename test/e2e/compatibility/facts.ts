/**
 * The product's public interface outside OpenAPI, as lists of facts such as "order-saga submit --amount accepts 1".
 * Each fact says that something works, so a build is compatible with a release if it still has all of its facts.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Argument, Command, Option } from 'commander';
import { ENTRY_POINTS } from '../../../scripts/entry-points.ts';
import packageJson from '../../../package.json' with { type: 'json' };
import { EXIT } from '../../../src/cli/exit-codes.ts';
import { parseConfig } from '../../../src/platform/config/config.ts';
import type { Environment } from '../../../src/platform/config/config.ts';
import { inertProgram } from '../../cli/program.ts';
import { SOLD_OUT } from '../../faults/orders.ts';
import { ROOT } from '../../support/build.ts';
import { seriesOf } from '../../support/promql.ts';
import type { RunningStack } from '../../support/stack.ts';
import { metricsAt } from '../../support/wire.ts';

export const KINDS = ['cli', 'variables', 'metrics', 'entryPoints'] as const;
export type Facts = Readonly<Record<(typeof KINDS)[number], readonly string[]>>;

/** Tried on every flag and variable: each limit, keyword and format. Remove one only when you record a release. */
const VALUES = [
  ...['0', '1', '60', '100', '65535', '10000000', '31536000', '1000000000', '2147423647'],
  ...['on', 'off', 'fatal', 'error', 'warn', 'info', 'debug', 'trace', 'silent'],
  ...['http://host', 'https://host', 'postgres://host', 'postgresql://host'],
  ...['a:token,b:token', '10.0.0.0/8,::1', 'SKU=1000'],
];

const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8');

export async function currentFacts(stack: RunningStack): Promise<Facts> {
  const sorted = (facts: Iterable<string>) => [...new Set(facts)].sort();
  return {
    cli: sorted(cliFacts()),
    variables: sorted([...variableFacts(parseConfig), ...documentedVariables()]),
    metrics: sorted(await metricFacts(stack)),
    entryPoints: sorted(entryPoints()),
  };
}

/** The released facts that no longer hold. */
export function lostFacts(released: readonly string[], current: readonly string[]): string[] {
  const kept = new Set(current);
  return released.filter((fact) => !kept.has(fact));
}

function* cliFacts(): Iterable<string> {
  yield* commandFacts(inertProgram());
  for (const [name, code] of Object.entries(EXIT)) yield `exit code ${code} is ${name}`;
}

export function* commandFacts(command: Command, path = command.name()): Iterable<string> {
  yield path;
  const inputs = [
    ...command.options.map((input) => ({
      input,
      name: input.long ?? input.flags,
      isNeeded: input.mandatory,
    })),
    ...command.registeredArguments.map((input, index) => ({
      input,
      name: `argument ${index + 1}`,
      isNeeded: input.required,
    })),
  ];
  for (const { input, name, isNeeded } of inputs) {
    yield* inputFacts(input, `${path} ${name}`);
    if (!isNeeded) yield `${path} ${name} is optional`;
  }
  // Catches a new mandatory input, which has no fact of its own to lose.
  const needed = inputs.filter(({ isNeeded }) => isNeeded).length;
  for (let count = needed; count <= inputs.length; count += 1)
    yield `${path} needs at most ${count} inputs`;
  const inHelp = command.createHelp().visibleCommands(command);
  for (const child of command.commands.filter((one) => inHelp.includes(one)))
    yield* commandFacts(child, `${path} ${child.name()}`);
}

function* inputFacts(input: Option | Argument, at: string): Iterable<string> {
  if ('flags' in input && input.short !== undefined) yield `${at} is also ${input.short}`;
  if (input.defaultValue !== undefined) yield `${at} defaults to ${String(input.defaultValue)}`;
  if ('flags' in input && input.isBoolean()) yield `${at} takes no value`;
  else
    yield* valueFacts(at, input.argChoices ?? VALUES, (value) =>
      input.parseArg?.<unknown>(value, undefined),
    );
}

export function* variableFacts(parse: (env: Environment) => unknown): Iterable<string> {
  const names = new Set<string>();
  parse(new Proxy({}, { get: (_env, name) => void names.add(String(name)) }));
  for (const name of names) {
    yield `${name} is read`;
    yield* valueFacts(name, VALUES, (value) => parse({ [name]: value }));
  }
}

function* documentedVariables(): Iterable<string> {
  for (const [, name = '', value] of read('.env.example').matchAll(/^(?:# )?([A-Z]\w*)=(\S*)/gm)) {
    yield `${name} is documented`;
    if (value) yield `${name} defaults to ${value}`;
  }
  for (const name of read('docker-compose.yml').match(/(?<=\$\{)\w+/g) ?? [])
    yield `${name} is read by Compose`;
}

function valueFacts(
  at: string,
  values: readonly string[],
  parse: (value: string) => unknown,
): string[] {
  const accepted = values.filter((value) => {
    try {
      parse(value);
      return true;
    } catch {
      return false;
    }
  });
  const takesAll = accepted.length === VALUES.length;
  return [...accepted, ...(takesAll ? ['any text'] : [])].map((value) => `${at} accepts ${value}`);
}

async function metricFacts(stack: RunningStack): Promise<string[]> {
  // A label shows only once its metric has a value.
  const { json } = await stack.post(SOLD_OUT);
  await stack.temporal.workflow.result(String(json['sagaId']));
  const facts: string[] = [];
  for (const [name, port] of Object.entries({
    app: 'PORT',
    payment: 'PAYMENT_PORT',
    inventory: 'INVENTORY_PORT',
  })) {
    const text = await metricsAt(stack.env[port]);
    const types = text.match(/(?<=^# TYPE )order_saga_.*/gm) ?? [];
    const labels = seriesOf(text)
      .filter(({ metric }) => /^order_saga_.*(?<!_sum|_bucket)$/.test(metric))
      .flatMap((series) => Object.keys(series.labels).map((label) => `${series.metric}{${label}}`));
    facts.push(...[...types, ...labels].map((metric) => `${name} serves ${metric}`));
  }
  return facts;
}

/** All that can be run. A built file counts only if it has a source: `dist` keeps the output of deleted ones. */
function entryPoints(): string[] {
  const filesIn = (folder: string) =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' });
  const forwarded = Object.keys(ENTRY_POINTS).map((file) => file.replace(/js$/, 'ts'));
  const sources = new Set([...filesIn('src'), ...forwarded]);
  return [
    ...filesIn('dist')
      .filter((file) => file.endsWith('.js') && sources.has(file.replace(/js$/, 'ts')))
      .map((file) => `dist/${file}`),
    ...Object.keys(packageJson.scripts).map((name) => `npm run ${name}`),
    ...Object.keys(packageJson.bin).map((name) => `npx ${name}`),
  ];
}
