import assert from 'node:assert/strict';
import type { Client } from '@temporalio/client';
import type { FastifyBaseLogger } from 'fastify';
import { historyRetention, watchRetention } from '../../../src/platform/temporal/retention.ts';
import { until } from '../../support/until.ts';

const DAY_SECONDS = 86_400;

describe('the retention of the namespace', () => {
  it('is checked while the worker runs, with one warning if it becomes too short', async () => {
    const responses = [3 * DAY_SECONDS, undefined, 3_600];
    let checks = 0;
    const client = {
      connection: { withDeadline: (_deadline: number, call: () => unknown) => call() },
      workflowService: {
        describeNamespace: () => {
          const seconds = responses[Math.min(checks, responses.length - 1)];
          checks += 1;
          return seconds === undefined
            ? Promise.reject(new Error('Temporal is down'))
            : Promise.resolve({ config: { workflowExecutionRetentionTtl: { seconds } } });
        },
      },
    } as unknown as Client;
    const warnings: string[] = [];
    const logger = {
      warn: (_facts: object, text: string) => warnings.push(text),
    } as unknown as FastifyBaseLogger;
    const stopping = new AbortController();

    const watching = watchRetention(client, 'ours', DAY_SECONDS, logger, stopping.signal, 1);
    await until(() => checks > responses.length + 1);
    stopping.abort();
    await watching;

    assert.equal((await historyRetention.get()).values[0]?.value, 3_600);
    assert.equal(warnings.length, 2);
    assert.match(warnings[1] ?? '', /--namespace ours --retention 86400s .*--retention-days 1\)/);
  });
});
