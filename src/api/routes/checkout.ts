import { Type } from 'typebox';
import type { Checkout } from '../../domain/checkout.ts';
import { orNull, text, time } from '../../orders/schema-parts.ts';
import { pauseCheckout, readCheckout, resumeCheckout } from '../../orders/store/checkout.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { allowEmptyBody, emptyArrayAsNoBody } from '../../platform/http/no-body.ts';
import { rejectCardData } from '../hooks/reject-card-data.ts';
import { component } from '../openapi/components.ts';
import { jsonResponse } from '../openapi/responses.ts';
import { closed, NoQuery } from '../schemas/common.ts';
import { OperatorBody, resolverOf } from '../schemas/operator-actions.ts';
import type { RouteContext } from './context.ts';

const CheckoutResponse = component(
  'Checkout',
  Type.Object({
    pause: orNull(
      Type.Object(
        {
          who: text('Who has paused the checkout.'),
          operator: text('The name of their token.'),
          why: text('Their reason.'),
          since: time('When the pause began.'),
        },
        { description: 'Null while the checkout takes orders.' },
      ),
    ),
    warning: Type.Optional(text('Names the connected APIs that ignore the pause.')),
  }),
);

const PauseBody = Type.Object(OperatorBody.properties, {
  ...closed,
  examples: [{ who: 'grace', why: 'the inventory is down' }],
});

/** Lets an operator of all tenants pause and resume the checkout. These routes need Postgres, but not Temporal. */
export function addCheckoutRoutes(app: HttpApp, context: RouteContext): void {
  const { authentication, pool, pauseWatch, logger, draining } = context;
  const response = { 200: jsonResponse('The state of the checkout.', CheckoutResponse) };
  const afterChange = async (): Promise<Checkout> => {
    await pauseWatch.refresh();
    return readCheckout(pool);
  };
  app.addHook('onListen', (done) => {
    void pauseWatch.poll(logger, draining);
    done();
  });

  app.get(
    '/checkout',
    {
      config: { access: 'operator', spansTenants: false },
      schema: {
        operationId: 'readCheckout',
        tags: ['operators'],
        summary: 'Read whether the checkout is paused',
        querystring: NoQuery,
        response,
      },
    },
    () => readCheckout(pool),
  );

  app.post(
    '/checkout/pause',
    {
      config: { access: 'operator' },
      schema: {
        operationId: 'pauseCheckout',
        tags: ['operators'],
        summary: 'Stop taking new orders, for all tenants',
        description:
          'Within two seconds, every API returns `503 orders-paused` for a new key. Known keys, open orders, reads, cancels and refunds go on. If the checkout is paused already, that pause stays as it is. Every operator can read `why`.',
        querystring: NoQuery,
        body: PauseBody,
        response,
        problems: ['card-data-refused'],
      },
      preValidation: rejectCardData(),
    },
    async (request) => {
      await pauseCheckout(pool, resolverOf(authentication.operatorOf(request), request.body));
      return afterChange();
    },
  );

  app.post(
    '/checkout/resume',
    {
      config: { access: 'operator' },
      schema: {
        operationId: 'resumeCheckout',
        tags: ['operators'],
        summary: 'Take new orders again',
        description: 'Every API follows within two seconds. The request is safe to repeat.',
        querystring: NoQuery,
        body: Type.Unsafe<unknown>({ type: ['object', 'null'], ...closed }),
        documentedBody: null,
        response,
      },
      onRequest: allowEmptyBody,
      preValidation: emptyArrayAsNoBody,
    },
    async () => {
      await resumeCheckout(pool);
      return afterChange();
    },
  );
}
