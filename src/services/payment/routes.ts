import type { FastifyRequest } from 'fastify';
import { Type } from 'typebox';
import { Value } from 'typebox/value';
import type { HttpApp } from '../../platform/http/app.ts';
import { Problem } from '../../platform/http/problem.ts';
import { PROTOCOL_PROBLEMS } from '../../platform/http/protocol-problems.ts';
import type { HandleKeyedCall } from '../keyed-call.ts';
import { closed, Key, KeyParams, OrderId, OrderQuery } from '../schemas.ts';
import { createServiceApp } from '../service-app.ts';
import type { ServiceDeps, ServiceTraits } from '../service-app.ts';
import { Amount, ChargeRequest } from './payments.ts';
import type { ChargeDetails, Payments } from './payments.ts';
import { PAYMENT_PROBLEMS } from './problems.ts';

const ChargeHeaders = Type.Object({
  'order-saga-key-digest': Type.Optional(Type.String({ pattern: '^[0-9a-f]{32}$' })),
});
const CaptureBody = Type.Object({ orderId: OrderId }, closed);
const CompensationBody = Type.Object({ orderId: OrderId, chargeKey: Key }, closed);
const RefundBody = Type.Object({ orderId: OrderId, amount: Amount }, closed);
const ChangesQuery = Type.Object(
  { cursor: Type.Optional(Type.String({ pattern: '^[0-9]{1,18}$' })) },
  closed,
);
const ObjectParams = Type.Object({ id: Type.String({ pattern: '^[\\w-]{1,255}$' }) }, closed);
const Time = Type.String({ format: 'date-time' });
const TotalsQuery = Type.Object({ from: Time, to: Time, cursor: Type.Optional(Key) }, closed);

export interface PaymentAppExtras extends Pick<ServiceTraits, 'browserRoutes'> {
  readonly addRoutes?: (app: HttpApp) => void;
}

/** Serves the payment contract of docs/downstream.md from `payments`. The caller starts listening. */
export function createPaymentApp(
  deps: ServiceDeps,
  payments: Payments,
  { addRoutes, ...traits }: PaymentAppExtras,
): HttpApp {
  return createServiceApp(
    deps,
    { ...traits, database: 'payment', problems: PAYMENT_PROBLEMS },
    (app, handleKeyedCall) => {
      addChargeRoutes(app, handleKeyedCall, payments);
      addRefundRoutes(app, handleKeyedCall, payments);
      addChangeRoutes(app, payments);

      app.get('/charges/:key', { schema: { params: KeyParams } }, async (request, reply) => {
        const charge = found(await payments.read(request.params.key));
        void reply.header('cache-control', 'no-store');
        return withAbsoluteRedirect(charge, request, deps.publicUrl);
      });
      app.get('/ledger', { schema: { querystring: OrderQuery } }, (request) =>
        payments.entries(request.query.orderId),
      );
      addRoutes?.(app);
    },
  );
}

function addChargeRoutes(app: HttpApp, handleKeyedCall: HandleKeyedCall, payments: Payments): void {
  const paths = [
    ['/charges', 'automatic'],
    ['/authorizations', 'manual'],
  ] as const;
  for (const [path, capture] of paths) {
    app.post(path, { schema: { body: ChargeRequest, headers: ChargeHeaders } }, (request, reply) =>
      handleKeyedCall(request, reply, {
        operation: 'charge',
        orderId: request.body.orderId,
        description: request.body.description,
        run: async (key) => {
          const keyDigest = request.headers['order-saga-key-digest'];
          const known = Value.Clean(ChargeRequest, request.body) as ChargeRequest;
          const result = await payments.charge(key, known, capture, keyDigest);
          const { charge, isPending, isFirst } = result;
          if (!isPending) return { status: 201, body: charge, effect: isFirst };
          const body = { chargeKey: key, status: 'pending', paymentId: charge.paymentId };
          return { status: 202, body, effect: isFirst };
        },
      }),
    );
  }

  const schema = { params: KeyParams, body: CaptureBody };
  app.post('/charges/:key/capture', { schema }, (request, reply) => {
    const ref = { orderId: request.body.orderId, chargeKey: request.params.key };
    return handleKeyedCall(request, reply, {
      operation: 'capture',
      orderId: ref.orderId,
      run: async (key) => {
        const { charge, isFirst } = await payments.capture(key, ref);
        return { status: 201, body: charge, effect: isFirst };
      },
    });
  });
}

function addRefundRoutes(app: HttpApp, handleKeyedCall: HandleKeyedCall, payments: Payments): void {
  app.post('/refunds', { schema: { body: CompensationBody } }, (request, reply) =>
    handleKeyedCall(request, reply, {
      operation: 'refund',
      orderId: request.body.orderId,
      run: async (key) => {
        const { outcome, paymentId, isFirst } = await payments.compensate(key, request.body);
        return { status: 200, body: { outcome, paymentId }, effect: isFirst };
      },
    }),
  );

  const schema = { params: KeyParams, body: RefundBody };
  app.post('/charges/:key/refunds', { schema }, (request, reply) => {
    const ref = { chargeKey: request.params.key, orderId: request.body.orderId };
    return handleKeyedCall(request, reply, {
      operation: 'refund',
      orderId: ref.orderId,
      run: async (key) => {
        const { refund, isFirst } = await payments.refund(key, { ...ref, ...request.body });
        const body = { refundKey: key, ...ref, amount: refund.amount, status: refund.status };
        return { status: refund.status === 'pending' ? 202 : 201, body, effect: isFirst };
      },
    });
  });
}

/** The capability `changes`. A route whose method `payments` lacks returns 404. */
function addChangeRoutes(app: HttpApp, payments: Payments): void {
  app.get('/changes', { schema: { querystring: ChangesQuery } }, async ({ query }) =>
    found(await payments.changes?.(query.cursor)),
  );
  app.get('/provider/objects/:id', { schema: { params: ObjectParams } }, async ({ params }) =>
    found(await payments.findOwner?.(params.id)),
  );
  app.get('/provider/payments', { schema: { querystring: TotalsQuery } }, async ({ query }) => {
    const period = { from: new Date(query.from), to: new Date(query.to) };
    if (period.from <= period.to) return found(await payments.totals?.(period, query.cursor));
    const detail = '"from" and "to" must be valid times, and "to" must not be before "from".';
    throw new Problem(PROTOCOL_PROBLEMS['validation-failed'], { detail });
  });
}

function found<T>(value: T | undefined): T {
  if (value === undefined) throw new Problem(PROTOCOL_PROBLEMS['not-found']);
  return value;
}

/** A redirect that is only a path leads to a page of this service. */
function withAbsoluteRedirect(
  charge: ChargeDetails,
  { protocol, host }: FastifyRequest,
  publicUrl = `${protocol}://${host}`,
): ChargeDetails {
  const action = charge.nextAction;
  if (action?.type !== 'redirect' || !action.url.startsWith('/')) return charge;
  return { ...charge, nextAction: { ...action, url: publicUrl + action.url } };
}
