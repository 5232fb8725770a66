import { useState } from 'preact/hooks';

/** State that survives a reload and ends with the tab. The setter stores it before it returns. */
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
