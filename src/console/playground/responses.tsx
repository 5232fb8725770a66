import { useLayoutEffect, useRef } from 'preact/hooks';
import { timeOf } from '../../client/order.ts';
import { LINKS } from '../route.ts';
import type { Attempt } from './placing.ts';

interface ResponsesProps {
  /** The attempts, newest first. */
  readonly attempts: readonly Attempt[];
  readonly isBusy: boolean;
  /** Whether the last request, perhaps from before a reload, has no response. */
  readonly isOpen: boolean;
}

export function Responses({ attempts, isBusy, isOpen }: ResponsesProps) {
  const list = useRef<HTMLOListElement>(null);
  useLayoutEffect(() => {
    list.current?.firstElementChild?.scrollIntoView({ block: 'nearest' });
  }, [attempts]);
  return (
    <div class="responses">
      <h3>Responses</h3>
      <p class="quiet" role="status">
        {isBusy ? 'Waiting for the response…' : summary(attempts[0], isOpen)}
      </p>
      <ol ref={list}>
        {attempts.map(({ id, at, what, results, tookMs }) => (
          <li key={id}>
            <div>
              <time>{timeOf(at)}</time> <strong>{what}</strong>{' '}
              <span class="quiet">{tookMs} ms</span>
            </div>
            {results.map((result) => (
              <div class="response" key={`${result.status} ${result.text} ${result.isReplayed}`}>
                {result.count > 1 && <span>{result.count} ×</span>}
                <span class={result.isProblem ? 'badge bad' : 'badge good'}>
                  {result.status === 0 ? 'none' : result.status}
                </span>
                {result.isReplayed && <span class="badge calm">replayed</span>}
                <span>{result.text}</span>
                {result.orderId !== undefined && (
                  <a href={LINKS.playground(result.orderId)}>
                    <code translate={false}>ORD-…{result.orderId.slice(-8)}</code>
                  </a>
                )}
              </div>
            ))}
          </li>
        ))}
      </ol>
    </div>
  );
}

/** One sentence about the newest response, which screen readers announce. */
function summary(attempt: Attempt | undefined, isOpen: boolean): string {
  if (attempt === undefined) {
    return isOpen ? 'The last order got no response. Send it again.' : 'Nothing was sent yet.';
  }
  const parts = attempt.results.map(
    ({ count, status, isReplayed, text }) =>
      `${count > 1 ? `${count} times ` : ''}${status === 0 ? '' : status} ${text.split(':')[0] ?? ''}` +
      (isReplayed ? ', replayed' : ''),
  );
  return `${attempt.what}: ${parts.join('; ')}.`;
}
