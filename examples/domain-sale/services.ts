/** Stand-ins for two services. They keep their data in memory. */

const debits = new Map<string, number>();
const names = new Map<string, { readonly key: string; readonly ref: string }>();

export const wallet = {
  /** Applies each key once. */
  debit(key: string, cents: number): Promise<void> {
    if (!debits.has(key)) debits.set(key, cents);
    return Promise.resolve();
  },
  /** Also blocks a debit that has not arrived yet. */
  reverse(key: string): Promise<void> {
    debits.set(key, 0);
    return Promise.resolve();
  },
  spent: (): number => debits.values().reduce((sum, cents) => sum + cents, 0),
};

export const registry = {
  /** A name is never released, so a key has one answer. @returns undefined if the name is taken. */
  register(key: string, name: string): Promise<string | undefined> {
    const holder = names.getOrInsert(name, { key, ref: `R${names.size + 1}` });
    return Promise.resolve(holder.key === key ? holder.ref : undefined);
  },
  has: (name: string): boolean => names.has(name),
};
