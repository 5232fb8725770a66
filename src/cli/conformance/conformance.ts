import { standaloneConfig } from '../command.js';
import type { Context } from '../command.js';
import { EXIT } from '../exit-codes.js';
import type { ExitCode } from '../exit-codes.js';
import { USES } from '../used-settings.js';
import { planChecks } from './plan.js';
import { createReport } from './report.js';
import { capabilitiesToCheck, isConfigured, requestOf, serviceToCheck } from './request.js';
import type { ConformanceOptions } from './request.js';
import { runChecks } from './run-checks.js';

/** `conformance`: checks a service against the contract in docs/downstream.md. */
export async function conformance(
  { env, terminal: { json, out, note } }: Context,
  options: ConformanceOptions,
): Promise<ExitCode> {
  const request = requestOf(options);
  const used = USES.conformance[isConfigured(request.service) ? request.service : 'step'];
  const config = standaloneConfig(env, used);
  const service = { ...serviceToCheck(request, config), tenant: 'conformance' };
  const capabilities = capabilitiesToCheck(request, config);
  const checks = await planChecks(service, request, capabilities);
  const report = createReport(out);
  const findings = await runChecks(checks, json ? undefined : report.add);
  for (const warning of checks.flatMap((check) => check.warning?.() ?? []))
    (json ? note : out)(`warning: ${warning}`);
  if (json) out(JSON.stringify(findings, null, 2));
  else report.end(findings);
  return findings.some(({ isKept }) => isKept === false) ? EXIT.failed : EXIT.done;
}
