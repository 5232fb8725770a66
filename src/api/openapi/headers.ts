import type { OpenAPIV3, OpenAPIV3_1 } from 'openapi-types';

/** The patterns of `Location`, if the API is at the root of its host. */
export const LOCATION_PATTERN = '^/orders/ORD-[0-9a-f]{32}$';
export const REFUND_LOCATION_PATTERN = '^/orders/ORD-[0-9a-f]{32}/refunds/REF-[0-9a-f]{32}$';

const header = (description: string, schema: OpenAPIV3.SchemaObject) => ({
  description,
  schema,
});

/** The headers of responses. */
export const HEADERS = {
  'X-Request-Id': header('Identifies the request in the log. A replay gets a new ID.', {
    type: 'string',
    format: 'uuid',
  }),
  'Cache-Control': header('The response must not be cached.', {
    type: 'string',
    enum: ['no-store'],
  }),
  Location: header('The URL of the order.', { type: 'string', pattern: LOCATION_PATTERN }),
  'Retry-After': header(
    'How many seconds to wait before the next request. It grows with the age of an open order.',
    {
      type: 'string',
      pattern: '^[1-9][0-9]*$',
    },
  ),
  'Idempotent-Replayed': header(
    'Marks a final response to any request except the one that started the workflow.',
    { type: 'string', enum: ['true'] },
  ),
  'Preference-Applied': header('The preferences from `Prefer` that the server applied.', {
    type: 'string',
  }),
  'WWW-Authenticate': header('How to authenticate.', { type: 'string', enum: ['Bearer'] }),
  Allow: header('The methods that the path accepts.', { type: 'string' }),
} as const;

/** Takes the place of `Location` on a route that creates a refund. */
export const REFUND_LOCATION = header('The URL of the refund.', {
  type: 'string',
  pattern: REFUND_LOCATION_PATTERN,
});

export type HeaderName = keyof typeof HEADERS;

const KEY_CHARACTERS = '[\\x21\\x23-\\x7e]{1,255}';

/** Request headers have no route schema. The routes read them raw, because a header may be sent twice. */
export const REQUEST_HEADERS = {
  IdempotencyKey: {
    name: 'Idempotency-Key',
    in: 'header',
    required: true,
    description:
      'Use a new key for each operation, and the same key for its retries. A key has 1–255 visible ASCII characters. Double quotes may only enclose it: `"k"` and `k` are the same key.',
    schema: { type: 'string', pattern: `^(${KEY_CHARACTERS}|"${KEY_CHARACTERS}")$` },
    example: 'example-key-1',
  },
  IgnoredIdempotencyKey: {
    name: 'Idempotency-Key',
    in: 'header',
    required: false,
    description: 'Accepted and ignored, because the request is safe to repeat.',
    schema: { type: 'string' },
  },
  LastEventId: {
    name: 'Last-Event-ID',
    in: 'header',
    required: false,
    description: 'The `id` of the last event that you received. Send it when you reconnect.',
    schema: { type: 'string' },
  },
  Prefer: {
    name: 'Prefer',
    in: 'header',
    required: false,
    description:
      '`wait=N` waits up to N seconds for the final response, at most 60. `respond-async` does not wait. Malformed preferences are ignored. See RFC 7240.',
    schema: { type: 'string' },
    examples: { wait: { value: 'wait=20' }, async: { value: 'respond-async' } },
  },
} as const satisfies Record<string, OpenAPIV3_1.ParameterObject>;

/** The name of a response header. A question mark makes it optional. */
export type Header = HeaderName | `${HeaderName}?`;
