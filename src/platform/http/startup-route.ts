import type { RouteShorthandOptions } from 'fastify';
import type { StartupCheck } from '../postgres/startup.js';
import { unavailable } from './app.js';
import type { HttpApp } from './app.js';
import { sendProblem } from './problem.js';

/** `GET /startupz` stays 200 once it has passed, so it stops a bad rollout but restarts nothing in an outage. */
export function addStartupRoute(
  app: HttpApp,
  check: StartupCheck,
  declaration: RouteShorthandOptions = {},
): void {
  app.get('/startupz', declaration, async (_request, reply) => {
    const detail = await check();
    if (detail === undefined) return reply.send({ status: 'started' });
    return sendProblem(reply, unavailable('not-ready', undefined, { detail }));
  });
}
