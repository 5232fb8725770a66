/** What is left to do about each resolved call that returns no money. */
import { compensationInstruction, refundInstruction } from '../../client/instructions.ts';
import type { OrderFacts } from '../../client/instructions.ts';
import { actorOf } from '../../client/order.ts';
import { Time } from '../labels.tsx';
import { compensationCall, hasDebt, keyOf, lastResolveOf, refundCall } from './calls.ts';
import type { Call } from './calls.ts';

export function InstructionNotices({ order, refunds }: OrderFacts) {
  const all = [
    ...order.steps.map((step) => ({
      call: compensationCall(order, step),
      instruction: compensationInstruction(step, order),
    })),
    ...refunds.flatMap((refund) =>
      refund.steps.map((step) => ({
        call: refundCall(refund, step),
        instruction: refundInstruction(step, refund),
      })),
    ),
  ];
  return all
    .filter(({ call, instruction }) => instruction !== undefined && !hasDebt(call))
    .map(({ call, instruction }) => (
      <div key={keyOf(call)} class="card instruction">
        <h2>{call.name}</h2>
        <p role="status">
          <strong>{instruction}</strong>
        </p>
        <Resolver call={call} />
      </div>
    ));
}

/** Who has resolved a call or holds it, and when. */
export function Resolver({ call }: { readonly call: Call }) {
  const resolve = lastResolveOf(call);
  if (resolve === undefined) return null;
  const { hold } = call.step;
  return (
    <p class="quiet">
      {hold ? 'Held' : 'Resolved'} by <bdi>{actorOf(resolve)}</bdi> on <Time at={resolve.at} />
      {hold?.withdraws && ', to withdraw it'}: <bdi>{resolve.why}</bdi>
    </p>
  );
}
