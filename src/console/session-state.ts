import { useState } from 'preact/hooks';

let sessionsEnded = 0;

/** Deletes all state but one entry. A response that is still on its way can then store nothing. */
export function endSession(keptName: string): void {
  sessionsEnded += 1;
  for (const name of Object.keys(sessionStorage)) {
    if (name !== keptName) sessionStorage.removeItem(name);
  }
}

export function storedAs<T>(name: string, initial: T): T {
  const stored = sessionStorage.getItem(name);
  return stored === null ? initial : (JSON.parse(stored) as T);
}

/** State in `sessionStorage`: it survives a reload and ends with the tab. The setter stores it before it returns. */
export function useSessionState<T>(name: string, initial: T): readonly [T, (value: T) => void] {
  const [value, setValue] = useState<T>(() => storedAs(name, initial));
  const session = sessionsEnded;
  return [
    value,
    (changed) => {
      if (session !== sessionsEnded) return;
      sessionStorage.setItem(name, JSON.stringify(changed));
      setValue(changed);
    },
  ];
}
