/**
 * Reads Temporal actions from the server's `action` metric, which Temporal documents for estimating Cloud usage
 * (docs.temporal.io/cloud/migrate/estimate-actions). As in Cloud, the local activities of one workflow task count once.
 */

/** Totals by `action_type`. */
export type Actions = Readonly<Record<string, number>>;

/** Finds the address that a dev server prints when it starts. @throws Error if it printed none. */
export function metricsUrlIn(output: string): string {
  const port = /Metrics:\s+http:\/\/\S+:(\d+)\/metrics/.exec(output)?.[1];
  if (port === undefined) throw new Error('The Temporal server printed no address for metrics.');
  return `http://127.0.0.1:${port}/metrics`;
}

export async function readActions(metricsUrl: string): Promise<Actions> {
  const response = await fetch(metricsUrl);
  if (!response.ok) throw new Error(`${metricsUrl} returned ${response.status}.`);
  return parseActions(await response.text());
}

/** Leaves out the server's own namespace, which nobody is billed for. */
export function parseActions(metrics: string): Actions {
  const actions: Record<string, number> = {};
  for (const [, labels = '', value] of metrics.matchAll(/^action\{(.*)\} (\S+)$/gm)) {
    if (/\bnamespace="temporal[-_]system"/.test(labels)) continue;
    const type = /\baction_type="([^"]*)"/.exec(labels)?.[1] ?? 'unknown';
    actions[type] = (actions[type] ?? 0) + Number(value);
  }
  return actions;
}

/** What was added between two readings, per request. */
export function actionsPer(requests: number, before: Actions, after: Actions): Actions {
  return Object.fromEntries(
    Object.entries(after)
      .map(([type, count]) => [type, (count - (before[type] ?? 0)) / requests] as const)
      .filter(([, count]) => count > 0),
  );
}
