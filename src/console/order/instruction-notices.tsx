/** What is left to do about each call that an operator has resolved. */
import {
  compensationInstruction,
  refundInstruction,
  resolvesOf,
} from '../../client/instructions.ts';
import type { OrderFacts } from '../../client/instructions.ts';
import { actorOf } from '../../client/order.ts';
import type { StepDocument } from '../documents.ts';
import { Time } from '../labels.tsx';
import { compensationTitle, refundStepTitle } from './stuck.tsx';

export function InstructionNotices(facts: OrderFacts) {
  const { order, refunds } = facts;
  return (
    <>
      {order.steps.map((step) => (
        <InstructionNotice
          key={step.key}
          title={compensationTitle(step, facts)}
          step={step}
          instruction={compensationInstruction(step, order)}
        />
      ))}
      {refunds.flatMap((refund) =>
        refund.steps.map((step) => (
          <InstructionNotice
            key={step.key}
            title={refundStepTitle(refund, step)}
            step={step}
            instruction={refundInstruction(step, refund)}
          />
        )),
      )}
    </>
  );
}

interface InstructionNoticeProps {
  readonly title: string;
  readonly step: StepDocument;
  readonly instruction: string | undefined;
}

function InstructionNotice({ title, step, instruction }: InstructionNoticeProps) {
  if (instruction === undefined) return null;
  const resolve = step.hold ?? resolvesOf(step).at(-1);
  return (
    <div class="card instruction">
      <h2>{title}</h2>
      <p role="status">
        <strong>{instruction}</strong>
      </p>
      {resolve !== undefined && (
        <p class="quiet">
          {step.hold ? 'Held' : 'Resolved'} by <bdi>{actorOf(resolve)}</bdi> on{' '}
          <Time at={resolve.at} />
          {step.hold && (
            <>
              : <bdi>{resolve.why}</bdi>
            </>
          )}
        </p>
      )}
    </div>
  );
}
