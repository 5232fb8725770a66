/** Builds a valid request for each operation from the OpenAPI document. */
import { randomUUID } from 'node:crypto';
import type { InjectOptions } from 'fastify';
import type { OpenAPIV3_1 } from 'openapi-types';
import { A_BODY } from './stack.ts';

export type Operation = OpenAPIV3_1.OperationObject & {
  readonly operationId: string;
  readonly method: NonNullable<InjectOptions['method']>;
  readonly path: string;
};

/** The bodies of the operations that reject `{}`. */
export const BODIES: Readonly<Record<string, object>> = {
  placeOrder: A_BODY,
  retryUndo: { step: 'payment', why: 'test' },
  resolveUndo: { step: 'payment', why: 'test' },
  refundOrder: { amount: 1 },
  retryRefund: { why: 'test' },
  resolveRefund: { why: 'test' },
  withdrawRefund: { why: 'test' },
  decideRefund: { why: 'test', paidBy: ['re_1'] },
  acknowledgeOrder: { why: 'test' },
  pauseCheckout: { why: 'test' },
  createWebhookEndpoint: { url: 'http://127.0.0.1/' },
  updateWebhookEndpoint: { status: 'enabled' },
  recoverWebhookEndpoint: { since: '2026-01-31' },
};

/** The values of path parameters. No webhook endpoint or delivery has these IDs. */
const PARAMETERS: Readonly<Record<string, string>> = {
  slug: 'not-found',
  endpointId: `we_${'0'.repeat(32)}`,
  deliveryId: `del_${'0'.repeat(32)}`,
};

export const as = (token: string) => ({ authorization: `Bearer ${token}` });

export const schemesOf = ({ security = [] }: Operation): string[] => security.flatMap(Object.keys);

/** @param ids more path parameters, such as `orderId`. */
export function validRequest(
  operation: Operation,
  ids: Readonly<Record<string, string>>,
): InjectOptions & { url: string } {
  const { operationId, method, path, parameters = [] } = operation;
  const [scheme] = schemesOf(operation);
  const token =
    operationId === 'readMetrics'
      ? 'token-metrics'
      : scheme && (scheme === 'operator' ? 'token-ops' : 'token-a');
  const needsKey = parameters.some(
    (one) => 'name' in one && one.name === 'Idempotency-Key' && one.required,
  );
  const hasBody = method !== 'GET';
  return {
    method,
    url: path.replaceAll(
      /\{(\w+)\}/g,
      (_match, name: string) => ids[name] ?? PARAMETERS[name] ?? 'unknown',
    ),
    headers: {
      ...(token && as(token)),
      ...(needsKey && { 'idempotency-key': randomUUID() }),
      ...(hasBody && { 'content-type': 'application/json' }),
    },
    ...(hasBody && { payload: JSON.stringify(BODIES[operationId] ?? {}) }),
  };
}

export function operationsOf({ paths = {} }: OpenAPIV3_1.Document): Operation[] {
  return Object.entries(paths).flatMap(([path, item]) =>
    Object.entries(item as Record<string, Operation>).map(([method, operation]) => ({
      ...operation,
      method: method.toUpperCase(),
      path,
    })),
  );
}
