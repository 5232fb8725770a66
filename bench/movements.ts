/** `npm run bench -- movements [ORDERS…]`: the time and peak memory of `audit --movements` for a shop's whole history. */
import { devNull } from 'node:os';
import pg from 'pg';
import { createDatabase, stopPostgres } from '../test/support/postgres.ts';
import { measureAudit, orderCounts } from './audit-command.ts';
import { addHistory } from './growth/history.ts';

const counts = orderCounts([100_000, 1_000_000]).toSorted((one, other) => one - other);
const databases = await Promise.all([
  createDatabase('orders'),
  createDatabase('payment'),
  createDatabase('inventory'),
]);
// A pool's statement timeout would end the inserts.
const clients = {
  orders: new pg.Client(databases[0].url),
  payment: new pg.Client(databases[1].url),
  inventory: new pg.Client(databases[2].url),
};
const env = { DATABASE_URL: databases[0].url };
const end = new Date();
try {
  for (const client of Object.values(clients)) await client.connect();
  for (const [index, last] of counts.entries()) {
    const first = (counts[index - 1] ?? 0) + 1;
    await addHistory(clients, { batch: 'past', first, last, end });
    await measureAudit(`${last} orders`, env, ['--from', '2000-01-01', '--movements', devNull]);
    // The inserts have marked a fifth of the orders as changed today.
    await measureAudit('Their changes of today', env, ['--movements', devNull]);
  }
} finally {
  await Promise.all(Object.values(clients).map((client) => client.end()));
  await Promise.all(databases.map(({ drop }) => drop()));
  await stopPostgres();
}
