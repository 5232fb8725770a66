import type { RouteShorthandOptions } from 'fastify';
import { Type } from 'typebox';
import type { HttpApp } from './app.ts';
import { Problem } from './problem.ts';
import type { ProblemType } from './problem.ts';
import { PROTOCOL_PROBLEMS } from './protocol-problems.ts';

/** `GET /problems/{slug}` explains the `type` of a problem. */
export function addProblemRoutes(
  app: HttpApp,
  types: ReadonlyMap<string, ProblemType>,
  { config = {}, schema }: RouteShorthandOptions = {},
): void {
  // Accepts any text, so that an unknown slug gets a 404.
  const params = Type.Object({ slug: Type.String({ examples: [...types.keys()] }) });
  app.get('/problems/:slug', { config, schema: { ...schema, params } }, (request, reply) => {
    const type = types.get(request.params.slug);
    if (type === undefined) throw new Problem(PROTOCOL_PROBLEMS['not-found']);
    const { slug, status, title, detail } = type;
    return reply.send({ type: `/problems/${slug}`, status, title, detail });
  });
}
