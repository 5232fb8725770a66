import { Type } from 'typebox';
import { oneOf, orNull } from '../../orders/schema-parts.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { component } from '../openapi/components.ts';
import { jsonResponse } from '../openapi/responses.ts';
import { NoQuery } from '../schemas/common.ts';
import type { RouteContext } from './context.ts';

const Caller = component(
  'Caller',
  Type.Object({
    kind: oneOf(['tenant', 'operator'], 'A token that is both counts as an operator’s.'),
    name: Type.String(),
    tenant: orNull(Type.String({ description: 'The only tenant that the token reaches.' })),
    readOnly: Type.Boolean(),
  }),
);

/** `GET /caller` lets a page show who is signed in, and hide what the token cannot do. */
export function addCallerRoute(app: HttpApp, { authentication }: RouteContext): void {
  app.get(
    '/caller',
    {
      config: { access: 'anyone', spansTenants: false },
      schema: {
        operationId: 'readCaller',
        tags: ['operators'],
        summary: 'Read the name and limits of your token',
        querystring: NoQuery,
        response: { 200: jsonResponse('The owner of the token.', Caller) },
      },
    },
    (request) => {
      const { tenant, operator, limits } = authentication.bearerOf(request) ?? {};
      return {
        kind: operator === undefined ? ('tenant' as const) : ('operator' as const),
        name: operator ?? authentication.tenantOf(request),
        tenant: tenant ?? limits?.tenant ?? null,
        readOnly: limits?.readOnly === true,
      };
    },
  );
}
