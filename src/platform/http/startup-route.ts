import type { RouteShorthandOptions } from 'fastify';
import type { StartupCheck } from '../postgres/startup.ts';
import { unavailable } from './app.ts';
import type { HttpApp } from './app.ts';
import { sendProblem } from './problem.ts';

/** `GET /startupz` stays 200 in an outage once it has passed, so it stops a bad rollout but restarts nothing. */
export function addStartupRoute(
  app: HttpApp,
  check: StartupCheck,
  declaration: RouteShorthandOptions = {},
): void {
  app.get('/startupz', declaration, async (_request, reply) => {
    const cause = await check();
    if (cause === undefined) return reply.send({ status: 'started' });
    const checks = [{ name: 'postgres', ok: false, detail: cause }];
    const fields = { detail: `Postgres: ${cause}.`, checks };
    return sendProblem(reply, unavailable('not-ready', undefined, fields));
  });
}
