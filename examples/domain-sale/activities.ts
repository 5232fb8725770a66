import { ApplicationFailure } from '@temporalio/common';
import { registry, wallet } from './services.ts';

export const activities = {
  debit: ({ key, cents }: { key: string; cents: number }) => wallet.debit(key, cents),
  credit: ({ stepKey }: { stepKey: string }) => wallet.reverse(stepKey),
  register: async ({ key, name }: { key: string; name: string }) => {
    const ref = await registry.register(key, name);
    if (ref === undefined) throw ApplicationFailure.nonRetryable(`${name} is taken`, 'Taken');
    return { ref };
  },
};
