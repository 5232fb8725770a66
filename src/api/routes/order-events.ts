import { Type } from 'typebox';
import { createOrderChanges } from '../../orders/store/order-changes.ts';
import { limitsOf } from '../../platform/config/config.ts';
import { unavailable } from '../../platform/http/app.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { component } from '../openapi/components.ts';
import { REQUEST_HEADERS } from '../openapi/headers.ts';
import { createEventStreams, whenHalfOpen } from '../orders/event-streams.ts';
import { createOrderWatch } from '../orders/order-watch.ts';
import { closed, OrderParams } from '../schemas/common.ts';
import type { RouteContext } from './context.ts';

/** `EventSource` cannot send a token. The libraries that replace it may send the last event's ID in the query. */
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

/** `GET /orders/{orderId}/events` sends the order's document after each change, until the order is final. */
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
          'Streams server-sent events. Each is an `OrderEvent` whose `data` is the whole order. The stream closes when the order ends, or after five minutes. Reconnect with `Last-Event-ID`. A short-lived state may be skipped. Each API process serves 5,000 streams, and 1,000 to one client.',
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
      // A HEAD response would have to wait for the end of the stream to know its length.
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
      // If the client has disconnected, or a pipelined response was dropped, nothing else would end the stream.
      if (reply.raw.destroyed) stream.readable.destroy();
      if (stream.readable.destroyed) close();
      const lastId = request.headers['last-event-id'] ?? request.query.lastEventId;
      const isSeen = lastId === event.id;
      if (isSeen && event.isFinal) {
        stream.readable.destroy();
        // 204 tells an EventSource not to reconnect.
        return reply.code(204).send();
      }
      if (!isSeen) stream.show(event);
      return reply
        .headers({
          'content-type': 'text/event-stream; charset=utf-8',
          // Without this header, nginx buffers the response.
          'x-accel-buffering': 'no',
          // Otherwise the idle connection could delay a shutdown by its keep-alive time.
          connection: 'close',
        })
        .send(stream.readable);
    },
  );
}
