import { WorkflowExecutionAlreadyStartedError, WorkflowNotFoundError } from '@temporalio/client';
import type { Client } from '@temporalio/client';
import { TypedSearchAttributes } from '@temporalio/common';
import type { Operation } from '../../../src/saga/client/start/idempotent-start.ts';
import type { Memo } from '../../../src/saga/client/temporal/runs.ts';
import type { KeyedRequest, Records, RecordState } from '../../../src/saga/postgres/records.ts';

/** The process that handled a request has died, so the client gets no response. */
export class Crashed extends Error {}

/** One call to Postgres or Temporal. `act` runs atomically, at some point between the call and its response. */
export type Step = <T>(what: string, act: () => T) => Promise<T>;

/** An idempotency record. It has a response once it is finished. */
interface Row {
  requestHash: string;
  resourceId: string;
  response: string | undefined;
}

interface Workflow {
  readonly memo: Memo;
  closed: boolean;
}

/**
 * Models the idempotency records and Temporal in memory. A key has one record, and the first insert wins. A workflow ID
 * has one workflow, and a second start is rejected. The caller schedules the steps.
 */
export class StartWorld {
  readonly rows = new Map<string, Row>();
  readonly workflows = new Map<string, Workflow>();
  /** The number of workflows started per key, under any ID. It must never exceed one. */
  readonly startsOf = new Map<string, number>();
  readonly #onStart: (workflowId: string) => void;
  #ids = 0;

  /** @param onStart called for each started workflow. */
  constructor(onStart: (workflowId: string) => void) {
    this.#onStart = onStart;
  }

  mintId(): string {
    this.#ids += 1;
    return `resource-${this.#ids}`;
  }

  start(workflowId: string, memo: Memo): void {
    if (this.workflows.has(workflowId)) {
      throw new WorkflowExecutionAlreadyStartedError('already started', workflowId, 'thing');
    }
    this.workflows.set(workflowId, { memo, closed: false });
    this.startsOf.set(memo.keyDigest, (this.startsOf.get(memo.keyDigest) ?? 0) + 1);
    this.#onStart(workflowId);
  }

  /** Models a workflow's last activity, which stores the response unless the record is finished. */
  saveOutcome({ keyDigest, requestHash, resourceId }: Memo): void {
    if (this.rows.get(keyDigest)?.response !== undefined) return;
    this.rows.set(keyDigest, {
      requestHash,
      resourceId,
      response: `${resourceId} of ${requestHash}`,
    });
  }

  /** Models the restore of a backup that lacks the record. */
  loseRow(keyDigest: string): void {
    this.rows.delete(keyDigest);
  }

  records(step: Step): Records {
    const { rows } = this;
    const insert = (request: KeyedRequest, resourceId: string): boolean => {
      if (rows.has(request.keyDigest)) return false;
      rows.set(request.keyDigest, {
        requestHash: request.requestHash,
        resourceId,
        response: undefined,
      });
      return true;
    };
    return {
      take: async (request, resourceId) => {
        for (;;) {
          if (await step('insert', () => insert(request, resourceId))) {
            return { kind: 'new', resourceId };
          }
          const row = await step('read', () => stateOf(rows.get(request.keyDigest), request));
          if (row !== undefined) return row;
        }
      },
      findPurged: () => Promise.resolve(undefined),
      purge: () => Promise.resolve(0),
      find: (request) => step('find', () => stateOf(rows.get(request.keyDigest), request)),
      adopt: (request, resourceId) =>
        step('adopt', () => {
          const row = rows.get(request.keyDigest);
          if (row?.response === undefined) {
            const { requestHash } = request;
            rows.set(request.keyDigest, { requestHash, resourceId, response: undefined });
          }
        }),
      release: (request, kept) =>
        step('release', () => {
          const row = rows.get(request.keyDigest);
          const isOurs = row?.requestHash === request.requestHash && row.resourceId !== kept;
          if (isOurs && row.response === undefined) rows.delete(request.keyDigest);
        }),
    };
  }

  client(step: Step): Client {
    const client = {
      connection: { withDeadline: (_deadline: number, call: () => Promise<unknown>) => call() },
      workflow: {
        start: (_type: string, { workflowId, memo }: { workflowId: string; memo: Memo }) =>
          step('start', () => {
            this.start(workflowId, memo);
            return { firstExecutionRunId: 'run' };
          }),
        getHandle: (workflowId: string) => ({
          describe: () =>
            step('describe', () => {
              const workflow = this.workflows.get(workflowId);
              if (workflow === undefined) {
                throw new WorkflowNotFoundError('not found', workflowId, undefined);
              }
              const status = { name: workflow.closed ? 'COMPLETED' : 'RUNNING' };
              return {
                workflowId,
                runId: 'run',
                memo: workflow.memo,
                status,
                raw: {},
                typedSearchAttributes: new TypedSearchAttributes(),
              };
            }),
        }),
        result: () => step('result', () => 'done'),
      },
    };
    return client as unknown as Client;
  }

  operation(step: Step, { tenant, scope, keyDigest, requestHash }: KeyedRequest): Operation {
    const unused = { sql: () => '', values: [] };
    const rows = { insert: () => unused, deleteOthers: () => unused };
    return {
      rows,
      rowsOfRun: () => step('rowsOfRun', () => rows),
      mintId: () => this.mintId(),
      workflowOf: (resourceId) =>
        step('workflowOf', () => ({
          workflowType: 'thing',
          taskQueue: 'things',
          args: [resourceId],
          memo: { tenant, scope, keyDigest, requestHash, resourceId },
        })),
      saveResult: ({ memo }) => step('save', () => this.saveOutcome(memo)),
    };
  }
}

function stateOf(
  row: Row | undefined,
  { requestHash }: Pick<KeyedRequest, 'requestHash'>,
): RecordState | undefined {
  if (row === undefined) return undefined;
  if (row.requestHash !== requestHash) {
    return { kind: 'other-body', finished: row.response !== undefined };
  }
  if (row.response === undefined) return { kind: 'unfinished', resourceId: row.resourceId };
  return {
    kind: 'completed',
    resourceId: row.resourceId,
    response: { status: 201, headers: {}, body: row.response },
  };
}
