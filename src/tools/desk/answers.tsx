import { timeOf } from '../api-client/order.js';
import type { Answered } from './placing.js';

interface AnswersProps {
  readonly answers: readonly Answered[];
  readonly isBusy: boolean;
  /** Whether the last that was sent, perhaps before a reload, has no answer. */
  readonly isOpen: boolean;
  readonly onSelect: (orderId: string) => void;
}

export function Answers({ answers, isBusy, isOpen, onSelect }: AnswersProps) {
  return (
    <div class="answers">
      <h3>Answers</h3>
      <div role="status">
        {isBusy ? 'Sent; waiting for the answer.' : summary(answers[0], isOpen)}
      </div>
      <ol>
        {answers.map(({ id, at, what, results, tookMs }) => (
          <li key={id}>
            <div class="answer-head">
              <time>{timeOf(at)}</time> {what} <span class="quiet">{tookMs} ms</span>
            </div>
            {results.map((result) => (
              <div class="answer" key={`${result.status} ${result.text}`}>
                {result.count > 1 && <span>{result.count} ×</span>}
                <span class={result.isProblem ? 'code problem' : 'code good'}>
                  {result.status === 0 ? 'none' : result.status}
                </span>
                {result.isReplayed && <span class="mark">replayed</span>}
                <span>{result.text}</span>
                {result.orderId !== undefined && (
                  <button type="button" class="link" onClick={() => onSelect(result.orderId ?? '')}>
                    order …{result.orderId.slice(-8)}
                  </button>
                )}
              </div>
            ))}
          </li>
        ))}
      </ol>
    </div>
  );
}

/** For ears: one sentence for the newest answer. */
function summary(answered: Answered | undefined, isOpen: boolean): string {
  if (answered === undefined) {
    return isOpen
      ? 'The last order was sent, and its answer not heard: send it again.'
      : 'Nothing was sent yet.';
  }
  const parts = answered.results.map(
    ({ count, status, isReplayed, text }) =>
      `${count > 1 ? `${count} times ` : ''}${status === 0 ? '' : status} ${text.split(':')[0] ?? ''}` +
      (isReplayed ? ', replayed' : ''),
  );
  return `${answered.what}: ${parts.join('; ')}.`;
}
