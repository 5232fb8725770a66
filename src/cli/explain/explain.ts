import type { OrderRow } from '../../orders/store/order-rows.ts';
import type { Context } from '../command.ts';
import { findDeployment } from '../deployment.ts';
import { countsInWords, countsOf } from '../evidence/counts.ts';
import { investigate } from '../evidence/investigate.ts';
import { EXIT } from '../exit-codes.ts';
import type { ExitCode } from '../exit-codes.ts';
import { orderHints } from '../orders/order-hints.ts';
import { plain } from '../terminal.ts';
import { USES } from '../used-settings.ts';
import { evidenceLines, factsOf } from './show.ts';

export interface ExplainOptions {
  /** The tenant that used the key. Default: the token's tenant. */
  readonly tenant?: string;
}

/** `explain`: shows and compares every record of an order or a key. */
export async function explain(
  { env, terminal }: Context,
  orderOrKey: string,
  options: ExplainOptions,
): Promise<ExitCode> {
  const deployment = await findDeployment(env, USES.explain);
  if (deployment.stackFolder !== undefined) {
    terminal.note(`Using the stack on ${deployment.stackFolder}.`);
  }
  terminal.note('Reading the idempotency record, the workflow and both ledgers …');
  const { evidence, contradictions } = await investigate(deployment, orderOrKey, options.tenant);
  const isSound = contradictions.length === 0;
  if (terminal.json) {
    const counts = countsOf(evidence);
    const rows = { order: rowJson(evidence.order), others: evidence.others.map(rowJson) };
    terminal.out(JSON.stringify({ ...evidence, ...rows, counts, contradictions, isSound }));
  } else {
    const { out, paint } = terminal;
    for (const line of evidenceLines(terminal, evidence)) out(line);
    for (const line of contradictions) out(paint('red', `CONTRADICTION: ${plain(line)}.`));
    out('');
    const counts = countsInWords(countsOf(evidence));
    out(
      isSound
        ? paint('green', counts)
        : paint('red', `${counts}: ${contradictions.length} contradictions`),
    );
    for (const hint of orderHints(factsOf(evidence))) terminal.note(hint);
  }
  return isSound ? EXIT.done : EXIT.checkFailed;
}

/** A row under the field names that `--json` prints. */
function rowJson({ input: order, compensatedBy: undoneBy, money, ...fields }: OrderRow): object {
  // oxlint-disable-next-line no-unused-vars -- they are not stored with the order
  const { waitMs, failedRefunds, allocation, accountSince, ...rest } = fields;
  const { amountRefunded, amountPending, amountKept, amountSettled, dispute } = money;
  return {
    order,
    undoneBy,
    ...rest,
    amountRefunded,
    amountPending,
    amountKept,
    amountSettled,
    dispute,
  };
}
