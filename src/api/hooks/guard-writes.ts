import { unavailable } from '../../platform/http/app.js';
import type { HttpApp } from '../../platform/http/app.js';
import type { LevelGuard } from '../../platform/postgres/level-guard.js';

/** Returns 503 to each write while the database's level is above this release's, so that a retry can reach a newer API. */
export function guardWrites(app: HttpApp, { ensureRead, refusal }: LevelGuard): void {
  app.addHook('preHandler', async (request) => {
    if (request.routeOptions.config.writes !== true) return;
    await ensureRead();
    const cause = refusal();
    if (cause === undefined) return;
    throw unavailable('store-unavailable', undefined, { detail: `Postgres: ${cause}.` });
  });
}
