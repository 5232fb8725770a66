import { nodeWarning } from '../machine.ts';
import { nameOf } from '../phase.ts';
import type { Failure, Results } from '../results.ts';
import { paragraph } from './markdown.ts';

const MAX_MESSAGE_LENGTH = 160;

/** Says what was measured and where, and what has failed. Each page shows it above its figures. */
export function provenance({ meta, failures }: Results): string {
  const { machine, versions } = meta;
  return [
    paragraph(
      `Release ${versions.orderSaga} (commit ${meta.commit}) was measured in one run on ${machine.cores} cores (${machine.cpu}), with Node ${versions.node},`,
      `Temporal SDK ${versions.temporalSdk}, DBOS ${versions.dbos} and Restate ${versions.restateServer}.`,
      ...nodeWarning(versions.node),
      ...(meta.rounds > 1 ? [`Figures are medians of ${meta.rounds} rounds.`] : []),
      ...(meta.isComplete ? [] : ['**The run did not finish.**']),
    ),
    ...(failures.length > 0 ? [failures.map(failureItem).join('\n')] : []),
  ].join('\n\n');
}

function failureItem({ system, round, phases, message }: Failure): string {
  const reason = (message.split('\n')[0] ?? '').slice(0, MAX_MESSAGE_LENGTH).replaceAll('`', "'");
  return `- **Failed:** ${system}, round ${round} (${phases.map(nameOf).join('; ')}): \`${reason}\``;
}
