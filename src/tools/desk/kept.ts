import { useState } from 'preact/hooks';

/** A state that outlives a reload, and ends with the tab. It is stored before anybody can act on it. */
export function useKept<T>(name: string, first: T): readonly [T, (value: T) => void] {
  const [value, setValue] = useState<T>(() => {
    const stored = sessionStorage.getItem(name);
    return stored === null ? first : (JSON.parse(stored) as T);
  });
  return [
    value,
    (changed) => {
      sessionStorage.setItem(name, JSON.stringify(changed));
      setValue(changed);
    },
  ];
}
