import type { StepRecord } from '../../saga/common/index.js';
import { labelsOf } from '../../workflows/order-saga.js';
import { timeOf } from '../api-client/order.js';
import type { OrderDocument } from '../api-client/order.js';
import type { LedgerLine, Ledgers } from './use-order.js';

interface StepsProps {
  readonly order: OrderDocument;
  readonly ledgers: Ledgers | undefined;
}

/** Each step and each undo beside what its service has in its books for it. */
export function Steps({ order, ledgers }: StepsProps) {
  const undos = order.steps.filter(({ compensationState }) => compensationState !== 'none');
  return (
    <div class="table" role="table" aria-label="Steps and undos">
      <div role="row" class="table-head">
        {['What', 'State', 'Calls', 'Key', ...(ledgers === undefined ? [] : ['In the ledger'])].map(
          (title) => (
            <span role="columnheader" key={title}>
              {title}
            </span>
          ),
        )}
      </div>
      {order.steps.map((step) => (
        <Row
          key={step.key}
          what={`${labelsOf(step.name).run} (${step.name})`}
          state={step.state}
          attempts={step.attempts}
          stepKey={step.key}
          lines={ledgers?.[step.name]?.filter((line) => isForward(line, step))}
        />
      ))}
      {undos.reverse().map((step) => (
        <Row
          key={step.compensationKey}
          what={`Undo: ${labelsOf(step.name).compensate} (${step.name})`}
          state={step.compensationState}
          attempts={undefined}
          stepKey={step.compensationKey}
          lines={ledgers?.[step.name]?.filter((line) => !isForward(line, step))}
        />
      ))}
    </div>
  );
}

interface RowProps {
  readonly what: string;
  readonly state: string;
  readonly attempts: number | undefined;
  readonly stepKey: string;
  readonly lines: readonly LedgerLine[] | undefined;
}

function Row({ what, state, attempts, stepKey, lines }: RowProps) {
  return (
    <div role="row">
      <span role="cell">{what}</span>
      <span role="cell">
        <span class={`state ${state}`}>{state}</span>
      </span>
      <span role="cell" data-title="Calls">
        {attempts ?? '–'}
      </span>
      <span role="cell">
        <code class="key">{stepKey}</code>
      </span>
      {lines !== undefined && (
        <span role="cell" data-title="In the ledger">
          {lines.length === 0
            ? '–'
            : lines.map(({ kind, amount, createdAt }) => (
                <span class="ledger" key={`${kind} ${createdAt}`}>
                  {kind} {amount} <time class="quiet">{timeOf(createdAt)}</time>
                </span>
              ))}
        </span>
      )}
    </div>
  );
}

/** A line of the step's own; a void bars it, under its key. */
export const isForward = (line: LedgerLine, step: StepRecord): boolean => line.key === step.key;
