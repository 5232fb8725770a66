import { standaloneConfig } from '../command.js';
import type { Context } from '../command.js';
import { EXIT, usageError } from '../exit-codes.js';
import type { ExitCode } from '../exit-codes.js';
import { USES } from '../used-settings.js';
import { capabilityChecksOf } from './capability-checks.js';
import { checksOf } from './checks.js';
import { capabilitiesToCheck, requestOf, serviceToCheck } from './request.js';
import type { ConformanceOptions } from './request.js';
import { messageOf, runChecks } from './run-checks.js';
import type { Finding } from './run-checks.js';
import { createCaller, send } from './service.js';

/** `conformance`: checks a service against the contract in docs/downstream.md. */
export async function conformance(
  { env, terminal: { json, out } }: Context,
  options: ConformanceOptions,
): Promise<ExitCode> {
  const request = requestOf(options);
  const { contract, patienceMs } = request;
  const config = standaloneConfig(env, USES.conformance[request.service]);
  const service = { ...serviceToCheck(request, config), tenant: 'conformance' };
  const capabilities = capabilitiesToCheck(request, config);
  // Any response will do.
  await send(service, { method: 'GET', path: '/' }).catch((error: unknown) => {
    throw usageError(`${service.url} is unreachable: ${messageOf(error)}. Nothing was checked.`);
  });
  const caller = createCaller(service, contract, patienceMs);
  const checks = [
    ...checksOf(caller, contract),
    ...capabilityChecksOf(caller, contract, capabilities),
  ];
  const findings = await runChecks(checks, (finding) => {
    if (!json) out(lineOf(finding));
  });
  const count = (result: Finding['isKept']): number =>
    findings.filter(({ isKept }) => isKept === result).length;
  const untried = count(null) === 0 ? '' : `, ${count(null)} not tried`;
  out(
    json
      ? JSON.stringify(findings, null, 2)
      : `${count(true)} kept, ${count(false)} broken${untried}`,
  );
  return count(false) === 0 ? EXIT.done : EXIT.failed;
}

function lineOf({ clause, promises, isKept, seen }: Finding): string {
  const more = seen === undefined ? '' : `\n       ${seen}`;
  const mark = isKept === null ? '-' : isKept ? 'ok' : 'BROKEN';
  return `${mark.padEnd(6)} ${clause.padEnd(12)} ${promises}${more}`;
}
