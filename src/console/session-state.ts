import { useState } from 'preact/hooks';

/** State in `sessionStorage`: it survives a reload and ends with the tab. The setter stores it before it returns. */
export function useSessionState<T>(name: string, initial: T): readonly [T, (value: T) => void] {
  const [value, setValue] = useState<T>(() => {
    const stored = sessionStorage.getItem(name);
    return stored === null ? initial : (JSON.parse(stored) as T);
  });
  return [
    value,
    (changed) => {
      sessionStorage.setItem(name, JSON.stringify(changed));
      setValue(changed);
    },
  ];
}
