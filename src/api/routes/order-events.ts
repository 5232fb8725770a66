import { Type } from 'typebox';
import { createOrderChanges } from '../../orders/store/order-changes.js';
import { limitsOf } from '../../platform/config.js';
import { unavailable } from '../../platform/http/app.js';
import type { HttpApp } from '../../platform/http/app.js';
import { component } from '../openapi/components.js';
import { REQUEST_HEADERS } from '../openapi/headers.js';
import { createEventStreams, whenHalfOpen } from '../orders/event-streams.js';
import { createOrderWatch } from '../orders/order-watch.js';
import { closed, OrderParams } from '../schemas/common.js';
import type { RouteContext } from './context.js';

/** For pages: what replaces `EventSource` there, as that sends no token, names the last event in the address. */
const EventsQuery = Type.Object(
  {
    lastEventId: Type.Optional(
      Type.String({
        description: 'An alternative to the `Last-Event-ID` header. The header takes precedence.',
      }),
    ),
  },
  closed,
);

// The response does not refer to this schema, because generated clients would parse the whole stream as one event.
component(
  'OrderEvent',
  Type.Object({
    id: Type.Optional(
      Type.String({ description: 'Send this as Last-Event-ID when you reconnect.' }),
    ),
    retry: Type.Optional(
      Type.Integer({ description: 'How many milliseconds to wait before reconnecting.' }),
    ),
    data: Type.String({ contentMediaType: 'application/json', description: 'An Order.' }),
  }),
);

/** `GET /orders/{orderId}/events`: the order's document, again with each change, until it is final. */
export function addOrderEventRoutes(app: HttpApp, context: RouteContext): void {
  const { authentication, readOrder, config, pool, draining } = context;
  const watch = createOrderWatch({
    ...context,
    changes: createOrderChanges(pool, limitsOf(config)),
  });
  const streams = createEventStreams(draining);

  app.get(
    '/orders/:orderId/events',
    {
      config: { access: 'anyone' },
      schema: {
        operationId: 'watchOrder',
        tags: ['orders'],
        summary: 'Follow an order until it is final',
        description:
          'Streams server-sent events. Each is an `OrderEvent` whose `data` is the whole order. The stream closes when the order ends, or after five minutes. Reconnect with `Last-Event-ID`.',
        params: OrderParams,
        querystring: EventsQuery,
        headerParameters: [REQUEST_HEADERS.LastEventId],
        response: {
          200: {
            description: 'An event with the current order, and another when it changes.',
            content: { 'text/event-stream': {} },
          },
          204: { description: 'You have already received the final state. Do not reconnect.' },
        },
        problems: ['not-found'],
      },
      // A HEAD would have to wait for the end to tell a length that nobody needs.
      exposeHeadRoute: false,
    },
    async (request, reply) => {
      const row = await readOrder(request, request.params.orderId);
      const client = authentication.operatorOf(request) ?? row.input.tenant;
      const stream = streams.open(client);
      if (stream === undefined) throw unavailable('overloaded');
      whenHalfOpen(request.raw.socket, stream);
      const { event, close } = watch.open(row, stream);
      stream.readable.once('close', close);
      // A client that left meanwhile, and an answer that waited for its turn: nobody would end the stream.
      if (reply.raw.destroyed) stream.readable.destroy();
      if (stream.readable.destroyed) close();
      const lastId = request.headers['last-event-id'] ?? request.query.lastEventId;
      const isSeen = lastId === event.id;
      if (isSeen && event.isFinal) {
        stream.readable.destroy();
        // What an EventSource takes for the end: it does not come back.
        return reply.code(204).send();
      }
      if (!isSeen) stream.show(event);
      return reply
        .headers({
          'content-type': 'text/event-stream; charset=utf-8',
          // nginx collects an answer before it passes it on, unless it is told not to.
          'x-accel-buffering': 'no',
          // The connection ends with its stream, lest it outlives a drain by its keep-alive time.
          connection: 'close',
        })
        .send(stream.readable);
    },
  );
}
