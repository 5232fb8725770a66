import { standaloneConfig } from '../command.ts';
import type { Context } from '../command.ts';
import { EXIT } from '../exit-codes.ts';
import type { ExitCode } from '../exit-codes.ts';
import { USES } from '../used-settings.ts';
import { planChecks } from './plan.ts';
import { createReport } from './report.ts';
import { capabilitiesToCheck, isConfigured, requestOf, serviceToCheck } from './request.ts';
import type { ConformanceOptions } from './request.ts';
import { runChecks } from './run-checks.ts';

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
