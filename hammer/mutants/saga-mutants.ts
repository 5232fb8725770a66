import type { Mutant } from './mutant.ts';

/** Mistakes in the idempotency layer and in the saga up to its decision. */
export const SAGA_MUTANTS: readonly Mutant[] = [
  {
    name: 'duplicates refused for ever',
    mistake: 'a claim that is being processed needs no help: every duplicate gets 409',
    faults: 'api2-temporal|kill:api|pause:temporal',
    edits: [
      {
        file: 'src/saga/client/start/idempotent-start.ts',
        find: "const isNew = record.kind === 'new';",
        replace:
          "const isNew = [record.kind].includes('new');\n    if (!isNew && resourceId) return { kind: 'running', resourceId };",
      },
      {
        file: 'src/saga/client/recovery/next-action.ts',
        find: 'if (record === undefined) return ORPHANED;',
        replace: 'if (record === undefined || row.id) return ORPHANED;',
      },
    ],
  },
  {
    name: 'select, then insert',
    mistake: 'a key that is not found is free',
    faults: 'kill:api$',
    edits: [
      {
        file: 'src/saga/postgres/records.ts',
        find: 'if (rows.admit === undefined) return insertOn(pool);',
        replace: 'if (rows.admit === undefined) return !(await read(request)) && insertOn(pool);',
      },
      {
        file: 'src/saga/postgres/records.ts',
        find: '  on conflict do nothing\n',
        replace: '',
      },
    ],
  },
  {
    name: 'a random step key for each attempt',
    mistake: 'a key only has to be unique',
    faults: ':charge|:reserve',
    edits: [
      {
        file: 'src/platform/downstream/client.ts',
        find: "'idempotency-key': call.key }",
        replace: "'idempotency-key': `${call.key}:${Math.random().toString(36).slice(2)}` }",
      },
    ],
  },
  {
    name: 'run ID in the step key',
    mistake: 'a run is what a key is about',
    faults: 'reset|terminate',
    edits: [
      {
        file: 'src/saga/workflow/progress.ts',
        find: 'pendingSteps(definition, start.id,',
        replace: 'pendingSteps(definition, `${start.id}:${workflowInfo().runId.slice(-6)}`,',
      },
      {
        file: 'src/saga/workflow/progress.ts',
        find: '  setHandler,',
        replace: '  setHandler,\n  workflowInfo,',
      },
    ],
  },
  {
    name: 'an undo without a lasting key',
    mistake: 'an undo may be repeated under a new key each time',
    faults: ':refund',
    edits: [
      {
        file: 'src/platform/downstream/client.ts',
        find: "'idempotency-key': call.key }",
        replace:
          "'idempotency-key': call.key.includes(':comp:') ? String(Math.random()) : call.key }",
      },
    ],
  },
  {
    name: 'undo only what is flagged done',
    mistake: 'a step that did not answer did not happen',
    faults: 'late:|lost-replies',
    edits: [
      {
        file: 'src/saga/workflow/saga.ts',
        find: 'compensateInTurn(affected.toReversed())',
        replace:
          "compensateInTurn(affected.filter((name) => progress.of(name).state === 'done').toReversed())",
      },
    ],
  },
  {
    name: 'undo only what this run came to',
    mistake: 'no earlier run has gone further than this one',
    faults: 'terminate',
    edits: [
      {
        file: 'src/saga/workflow/saga.ts',
        find: 'compensateInTurn(affected.toReversed())',
        replace: 'compensateInTurn(affected.slice(0, lastStep + 1).toReversed())',
      },
    ],
  },
  {
    name: 'no tombstone',
    mistake: 'where there is no charge there is nothing to undo',
    faults: 'late:charge',
    edits: [
      {
        file: 'src/saga/participant/ledger.ts',
        find: '    const tombstone = await insert(',
        replace:
          "    if (!(await read(tx, call.stepKey))) return { status: 'voided', isFirst: false };\n    const tombstone = await insert(",
      },
    ],
  },
  {
    name: 'undos in forward order',
    mistake: 'the order of undos does not matter',
    faults: 'cancel-late',
    edits: [
      {
        file: 'src/saga/workflow/saga.ts',
        find: 'compensateInTurn(affected.toReversed())',
        replace: 'compensateInTurn(affected)',
      },
    ],
  },
  {
    name: 'a cancel stops the undo',
    mistake: 'an undo is a step like any other, and its failure is only logged',
    faults: 'cancel-late|cancel-workflow',
    edits: [
      {
        file: 'src/saga/workflow/saga.ts',
        find: 'CancellationScope.nonCancellable(() => compensateInTurn(affected.toReversed()))',
        // The timer of a head start throws too. If that ended the workflow, a repair would hide the bug.
        replace:
          'CancellationScope.cancellable(() => compensateInTurn(affected.toReversed())).catch(() => undefined)',
      },
      {
        file: 'src/saga/workflow/persistent-calls.ts',
        find: 'if (!(error instanceof TemporalFailure)) throw error;',
        replace:
          'if (!(error instanceof TemporalFailure)) throw error;\n      if ([error].length > 0) return undefined;',
      },
    ],
  },
  {
    name: 'purge of unfinished claims',
    mistake: 'what has no expiry is old',
    faults: 'api2-temporal',
    edits: [
      {
        file: 'src/saga/postgres/records.ts',
        find: 'from ${table} where expires_at <= now()',
        replace: 'from ${table} where coalesce(expires_at, now()) <= now()',
      },
    ],
  },
  {
    name: 're-serialised replay',
    mistake: 'equal JSON is the same answer',
    faults: 'kill:api$',
    edits: [
      {
        file: 'src/saga/client/start/respond.ts',
        find: '{ ...response, id, isReplay,',
        replace:
          '{ ...response, body: isReplay ? JSON.stringify(JSON.parse(response.body), Object.keys(JSON.parse(response.body) as object).sort()) : response.body, id, isReplay,',
      },
    ],
  },
  {
    name: 'tenant missing in the scope',
    mistake: 'clients draw keys that are unique in the world',
    faults: 'kill:api|stop:api',
    edits: [
      {
        file: 'src/saga/client/start/key.ts',
        find: '[tenant, scope, key].map(',
        replace: '[scope, key, tenant.slice(0, 0)].map(',
      },
    ],
  },
  {
    name: 'nobody repairs',
    mistake: 'a workflow that is terminated has cleaned up',
    faults: 'terminate',
    edits: [
      {
        file: 'src/saga/client/recovery/next-action.ts',
        find: "{ do: 'turn to repair', record: run.memo, inputFrom: run.runId };",
        replace: 'RUNNING;',
      },
    ],
  },
  {
    name: 'two decisions',
    mistake: 'who saves last is right',
    tests: { files: ['test/orders/orders.test.ts'], grep: 'decides once:' },
    edits: [
      {
        file: 'src/saga/postgres/statements.ts',
        find: 'or coalesce(o.decision <> (select choice from wanted), false) as is_unchanged,',
        replace: 'and o.decision = (select choice from wanted) as is_unchanged,',
      },
      {
        file: 'src/saga/postgres/statements.ts',
        find: 'else coalesce(o.decision, excluded.decision) end,',
        replace: 'else excluded.decision end,',
      },
      {
        file: 'src/saga/postgres/derived-state.ts',
        find: 'if (isFinal(status)) return { status, decision };',
        replace:
          "if (isAborting) return { status: 'compensating', decision: 'undo' };\n  if (isFinal(status)) return { status, decision };",
      },
    ],
  },
  {
    name: 'a start that may be repeated',
    mistake: 'the claim is guard enough',
    faults: 'kill:|stop:',
    minutes: 1,
    edits: [
      {
        file: 'src/saga/client/temporal/runs.ts',
        find: `workflowIdReusePolicy: 'REJECT_DUPLICATE',`,
        replace: `workflowIdReusePolicy: 'ALLOW_DUPLICATE',`,
      },
    ],
  },
  {
    name: 'a fingerprint without the amount',
    mistake: 'one key, one request: no need to compare',
    faults: 'kill:api$',
    edits: [
      {
        file: 'src/saga/client/start/respond.ts',
        find: 'fingerprint(request)',
        replace: 'fingerprint({ ...request, body: { ...(request.body as object), amount: 0 } })',
      },
    ],
  },
  {
    name: 'an unknown outcome taken for a refusal',
    mistake: 'an error means that nothing was done',
    faults: 'late:|lost-replies',
    edits: [
      {
        file: 'src/saga/workflow/step-runs.ts',
        find: '{ reason: unavailableReason(step), reached: plan.length }',
        replace: '{ reason: unavailableReason(step), reached: reached - 1 }',
      },
    ],
  },
  {
    name: 'a pending payment taken for a success',
    mistake: 'any 2xx means paid',
    faults: 'kill:api$',
    edits: [
      {
        file: 'src/saga/workflow/waits.ts',
        find: 'if (!isPending(first.result)) return first;',
        replace: "if (name === 'payment' || !isPending(first.result)) return first;",
      },
    ],
  },
];
