import type { StackSettings } from './environment.ts';
import type { Restart } from './launch-options.ts';
import { supervise } from './process/supervisor.ts';
import type { ProcessSpec, Supervised } from './process/supervisor.ts';
import { PROCESSES, writeStack } from './stack-file.ts';
import type { ProcessEntry, ProcessName } from './stack-file.ts';

/** The processes of a group stop together. Callers stop first, so that their in-flight calls can finish. */
const STOP_ORDER: readonly (readonly ProcessName[])[] = [
  ['api', 'worker'],
  ['payment', 'inventory'],
  ['temporal'],
  ['postgres'],
];

/** The running stack's processes and its `stack.json`. */
export interface OpenStack {
  /** Starts a process, keeps it running, and records its current pid in `stack.json`. */
  readonly start: (spec: ProcessSpec, url?: string) => Promise<Supervised>;
  readonly record: (facts: {
    env?: Record<string, string>;
    postgresFolder?: string;
  }) => Promise<void>;
  readonly restart: Restart;
  /** Stops all processes in order. */
  readonly stop: () => Promise<void>;
}

export function openStack(
  { dataDir }: StackSettings,
  signal: AbortSignal,
  say: (line: string) => void,
): OpenStack {
  const supervised = new Map<ProcessName, Supervised>();
  const entries = new Map<ProcessName, ProcessEntry>();
  let env: Record<string, string> = {};
  let postgresFolder: string | undefined;
  let writing: Promise<void> = Promise.resolve();

  // Writes are serialized, so that the last one has the newest state.
  const write = (): Promise<void> => {
    // If a write fails, as on a full disk, the next one still runs.
    const before = writing.catch(() => undefined);
    writing = before.then(() =>
      writeStack({
        launcher: { pid: process.pid },
        dataDir,
        ...(postgresFolder !== undefined && { postgresFolder }),
        roles: Object.fromEntries(
          PROCESSES.flatMap((name) => {
            const entry = entries.get(name);
            return entry === undefined ? [] : [[name, entry]];
          }),
        ),
        env,
      }),
    );
    return writing;
  };

  const supervisorsOf = (names: readonly ProcessName[]): Supervised[] => [
    ...new Set(names.flatMap((name) => supervised.get(name) ?? [])),
  ];

  return {
    start: async (spec, url) => {
      const onPid = (pid: number): Promise<void> => {
        for (const name of spec.entries)
          entries.set(name, { pid, ...(url !== undefined && { url }) });
        return write();
      };
      const one = supervise(spec, signal, onPid, say);
      for (const name of spec.entries) supervised.set(name, one);
      await one.start();
      return one;
    },
    record: (facts) => {
      env = facts.env ?? env;
      postgresFolder = facts.postgresFolder ?? postgresFolder;
      return write();
    },
    restart: async (names) => {
      await Promise.all(supervisorsOf(names).map((one) => one.restart()));
    },
    stop: async () => {
      for (const group of STOP_ORDER) {
        const running = supervisorsOf(group);
        if (running.length > 0) say(`Stopping ${running.map(({ name }) => name).join(' and ')} …`);
        await Promise.all(running.map((one) => one.stop()));
      }
    },
  };
}
