import type { OpenAPIV3_1 } from 'openapi-types';
import type { Responses } from './responses.js';

/** What the document says about a route, in addition to the route's own request schemas. */
export interface Operation {
  readonly operationId: string;
  readonly tag: 'orders' | 'operators' | 'webhooks' | 'server';
  readonly summary: string;
  readonly description?: string;
  /** The tokens that the route accepts. Without this field it needs none. */
  readonly security?: readonly ('bearer' | 'operator')[];
  readonly headers?: readonly OpenAPIV3_1.ParameterObject[];
  /** Hides an optional body, because many generated clients require any body that the document shows. */
  readonly hidesBody?: true;
  readonly responses: Responses;
}

/** The problems of every route. */
export const ANY = ['malformed-request', 'request-timeout', 'header-too-large', 'internal-error'];
/** The problems of every route except the probes, which are exempt from rate limits and load shedding. */
export const COUNTED = [...ANY, 'rate-limited', 'overloaded'];
/** The problems of every route that takes a token and reads Postgres. */
export const WITH_TOKEN = [...COUNTED, 'validation-failed', 'unauthorized', 'store-unavailable'];
/** The problems of every route that takes a body. */
export const WITH_BODY = ['malformed-json', 'body-too-large', 'unsupported-media-type'];

/** What the routes that retry or resolve have in common. */
export const ACTION_STORED =
  'The action is stored, also while Temporal is down, and takes effect when a worker runs it.';
export const AFTER_RESOLVE =
  'No new call is made. Wait until the step is no longer `stuck`. If it is `done`, the service has paid. If it is `resolved`, pay by other means, but check the provider first if it has `outcomeUnknown`. Any further retry or resolve of the step returns 409.';

export const NO_STORE = 'Cache-Control' as const;
