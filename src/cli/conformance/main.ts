/** Process: `order-saga conformance`. Checks a service against what a saga rests on; see `command-line.ts`. */
import { configOfProcess } from '../../platform/config.js';
import { capabilityChecksOf } from './capability-checks.js';
import { checksOf } from './checks.js';
import {
  capabilitiesToCheck,
  HELP,
  parseCommand,
  serviceToCheck,
  UsageError,
} from './command-line.js';
import type { Command } from './command-line.js';
import { runChecks } from './run-checks.js';
import type { Finding } from './run-checks.js';
import { callerOf, whyUnreachable } from './service.js';

process.exitCode = await main();

async function main(): Promise<number> {
  try {
    return await run(parseCommand(process.argv.slice(2)));
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    process.stderr.write(`${error.message}\n\n${HELP}`);
    return 2;
  }
}

async function run(command: Command): Promise<number> {
  if (command.name === 'help') {
    process.stdout.write(HELP);
    return 0;
  }
  const { contract, patienceMs, json } = command;
  const config = configOfProcess();
  const service = serviceToCheck(command, config);
  const capabilities = capabilitiesToCheck(command, config);
  const reason = await whyUnreachable(service);
  if (reason !== undefined) {
    process.stderr.write(`${service.url} is unreachable: ${reason}. Nothing was checked.\n`);
    return 2;
  }
  const caller = callerOf(service, contract, patienceMs);
  const checks = [
    ...checksOf(caller, contract),
    ...capabilityChecksOf(caller, contract, capabilities),
  ];
  const findings = await runChecks(checks, (finding) => {
    if (!json) process.stdout.write(lineOf(finding));
  });
  const count = (result: Finding['isKept']): number =>
    findings.filter(({ isKept }) => isKept === result).length;
  const untried = count(null) === 0 ? '' : `, ${count(null)} not tried`;
  process.stdout.write(
    json
      ? `${JSON.stringify(findings, null, 2)}\n`
      : `${count(true)} kept, ${count(false)} broken${untried}\n`,
  );
  return count(false) === 0 ? 0 : 1;
}

function lineOf({ clause, promises, isKept, seen }: Finding): string {
  const more = seen === undefined ? '' : `\n       ${seen}`;
  const mark = isKept === null ? '-' : isKept ? 'ok' : 'BROKEN';
  return `${mark.padEnd(6)} ${clause.padEnd(12)} ${promises}${more}\n`;
}
