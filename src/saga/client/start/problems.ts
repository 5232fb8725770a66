import { STATUS_CODES } from 'node:http';
import type { SagaStatus } from '../../common/index.ts';

const PROBLEMS = {
  'idempotency-key-missing': [400, 'Send an Idempotency-Key header.'],
  'idempotency-key-invalid': [
    400,
    'Send one Idempotency-Key of 1 to 255 visible ASCII characters.',
  ],
  'idempotency-key-reused': [
    409,
    'This Idempotency-Key was used for a different request. That request may have taken effect. Repeat it unchanged to get its result.',
  ],
  'idempotency-key-expired': [
    409,
    'This Idempotency-Key was used before, and its response is no longer stored. The body was not compared, and nothing was started.',
  ],
  'idempotency-key-taken': [
    409,
    'Another deployment in the same Temporal namespace has used this Idempotency-Key.',
  ],
  'request-in-progress': [409, 'The request with this Idempotency-Key is still running.'],
  'engine-unavailable': [503, 'Temporal is unavailable. Repeat the request with the same key.'],
} as const;

/** Why a keyed request gets no stored response. */
export interface StartProblem {
  readonly type: keyof typeof PROBLEMS;
  /** The saga that may still start, or the one that has used an expired key. */
  readonly id?: string;
  /** The status of the saga that has used an expired key. */
  readonly sagaStatus?: SagaStatus;
  /** Replaces the type's usual message. */
  readonly detail?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly cause?: unknown;
}

export interface HttpError {
  readonly statusCode: number;
  readonly code: string;
  readonly message: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** The response that Fastify's default error handler makes of an error. */
export const responseOfError = ({
  statusCode,
  code,
  message,
  headers,
}: HttpError): { status: number; headers: { 'content-type': string }; body: string } => ({
  status: statusCode,
  headers: { 'content-type': 'application/json', ...headers },
  body: JSON.stringify({ statusCode, code, error: STATUS_CODES[statusCode], message }),
});

export function defaultError({
  type,
  id,
  sagaStatus,
  detail,
  headers = {},
  cause,
}: StartProblem): Error & HttpError {
  const [statusCode, message] = PROBLEMS[type];
  const owner = sagaStatus ? ` The key belongs to ${id}, whose status is ${sagaStatus}.` : '';
  return Object.assign(new Error(detail ?? message + owner, { cause }), {
    code: type,
    statusCode,
    headers,
  });
}
