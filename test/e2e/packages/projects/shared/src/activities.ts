import { pending } from '@order-saga/core';
import { applyOnce, compensateOnce } from '@order-saga/core/participant';
import type { Pool } from 'pg';

export type Activities = ReturnType<typeof createActivities>;

export const createActivities = (pool: Pool) => ({
  greet: async (name: string) => `Hello, ${name}!`,
  checkApproval: async ({ isApproved }: { isApproved: boolean }) => (isApproved ? {} : pending()),
  takeSeat: ({ key, id }: { key: string; id: string }) =>
    applyOnce(pool, { key, owner: id, request: {} }, async (tx) => {
      await tx.query('insert into seats values ($1)', [id]);
      return { id };
    }),
  freeSeat: ({ key, id, stepKey }: { key: string; id: string; stepKey: string }) =>
    compensateOnce(pool, { key, owner: id, stepKey }, (tx) =>
      tx.query('delete from seats where id = $1', [id]),
    ),
});
