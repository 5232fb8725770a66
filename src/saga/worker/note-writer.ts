import type { SagaRef, StepNotes, StepRecord } from '../common/index.ts';
import type { SagaStore } from '../postgres/saga-store.ts';
import type { NotedSaga } from '../postgres/store.ts';

/** A saga that ends within this time costs no write. */
const DELAY_MS = 100;
const RETRY_MS = 1_000;

export interface NoteWriter {
  readonly add: (
    saga: Pick<SagaRef, 'tenant' | 'id'>,
    step: string,
    note: Partial<StepRecord>,
  ) => void;
  /** Tries once to write what is left. */
  readonly close: () => Promise<void>;
}

/** Collects the notes on a table's sagas, and writes them in one statement at a time. No call waits for it. */
export function createNoteWriter(store: Pick<SagaStore, 'writeNotes'>): NoteWriter {
  const unwritten = new Map<string, NotedSaga>();
  let timer: NodeJS.Timeout | undefined;
  let writing: Promise<void> | undefined;
  let isClosed = false;

  return {
    add: ({ tenant, id }, step, note) => {
      unwritten.set(id, { tenant, id, notes: merged(unwritten.get(id)?.notes, { [step]: note }) });
      writeIn(DELAY_MS);
    },
    close: async () => {
      isClosed = true;
      clearTimeout(timer);
      await writing;
      if (unwritten.size > 0) await write();
    },
  };

  function writeIn(delayMs: number): void {
    if (isClosed || timer !== undefined || unwritten.size === 0) return;
    timer = setTimeout(() => void (writing = write()), delayMs).unref();
  }

  async function write(): Promise<void> {
    const batch = [...unwritten.values()];
    unwritten.clear();
    const locked = await store.writeNotes(batch).catch(() => undefined);
    for (const saga of batch.filter(({ id }) => locked?.has(id) ?? true)) {
      unwritten.set(saga.id, { ...saga, notes: merged(saga.notes, unwritten.get(saga.id)?.notes) });
    }
    timer = undefined;
    writeIn(locked === undefined ? RETRY_MS : DELAY_MS);
  }
}

function merged(older: StepNotes = {}, newer: StepNotes = {}): StepNotes {
  const changed = Object.entries(newer).map(([step, note]) => [step, { ...older[step], ...note }]);
  return { ...older, ...(Object.fromEntries(changed) as StepNotes) };
}
