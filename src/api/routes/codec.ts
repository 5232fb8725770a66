import type { Payload } from '@temporalio/common';
import type { FastifyReply, FastifyRequest } from 'fastify';
import Type from 'typebox';
import type { Static } from 'typebox';
import type { HttpApp } from '../../platform/http/app.ts';
import { isLoopback } from '../../platform/http/local-host.ts';
import { Problem } from '../../platform/http/problem.ts';
import { PROTOCOL_PROBLEMS } from '../../platform/http/protocol-problems.ts';
import { encryptionCodec } from '../../platform/temporal/encryption.ts';
import { reasonOf } from '../../util/reason-of.ts';
import type { RouteContext } from './context.ts';

/** Temporal's own limit for a message. */
const MAX_BODY_BYTES = 4 * 1_024 * 1_024;

/** Temporal's codec server protocol: payloads as protobuf JSON, with bytes in base64. */
const Base64 = Type.String({ pattern: '^[\\w+/-]*={0,2}$' });
const JsonPayload = Type.Object({
  metadata: Type.Optional(Type.Record(Type.String(), Base64)),
  data: Type.Optional(Base64),
});
const Payloads = Type.Object({ payloads: Type.Array(JsonPayload) });

const POLICY = {
  access: 'operator',
  limitBy: 'address',
  noStore: true,
  acceptsPrefix: false,
} as const;

/**
 * `POST /codec/decode` and `/codec/encode` for operators, as the Temporal Web UI and CLI call them. They exist only if
 * payloads are encrypted. The Web UI is the only other origin whose pages may call them.
 */
export function addCodecRoutes(app: HttpApp, { config }: RouteContext): void {
  if (config.encryptionKeys.byId.size === 0) return;
  const codec = encryptionCodec(config.encryptionKeys);
  const origins = originsOf(config.temporalUiUrl);
  const allowWebUi = (
    { headers: { origin } }: FastifyRequest,
    reply: FastifyReply,
    done: () => void,
  ): void => {
    void reply.header('vary', 'origin');
    if (origin !== undefined && origins.includes(origin)) {
      void reply.headers({
        'access-control-allow-origin': origin,
        'access-control-allow-credentials': 'true',
        'access-control-allow-headers':
          'authorization, authorization-extras, content-type, x-namespace',
      });
    }
    done();
  };
  const onRequest = [allowWebUi, takeBasicPassword];
  const hidden = { hide: true };

  for (const action of ['decode', 'encode'] as const) {
    const url = `/codec/${action}`;
    app.options(
      url,
      { config: { ...POLICY, access: 'public' }, schema: hidden, onRequest: allowWebUi },
      (_request, reply) => reply.code(204).send(),
    );
    app.post(
      url,
      {
        // An encoded payload serves to signal or start a workflow.
        config: { ...POLICY, writes: action === 'encode' },
        schema: { ...hidden, body: Payloads },
        onRequest,
        bodyLimit: MAX_BODY_BYTES,
      },
      async ({ body }) => {
        const payloads = await codec[action](body.payloads.map(fromJson)).catch(
          (cause: unknown) => {
            throw new Problem(PROTOCOL_PROBLEMS['validation-failed'], { detail: reasonOf(cause) });
          },
        );
        return { payloads: payloads.map(toJson) };
      },
    );
  }

  // The Web UI cannot send an operator's token. After a login here, the browser sends it with each call to /codec/.
  app.get(
    '/codec/login',
    {
      config: POLICY,
      schema: hidden,
      onRequest,
      onSend: (_request, reply, _payload, done) => {
        if (reply.statusCode === 401)
          void reply.header('www-authenticate', 'Basic realm="Operator token"');
        done();
      },
    },
    (_request, reply) =>
      reply
        .type('text/plain')
        .send('The Temporal Web UI in this browser can now decrypt payloads.\n'),
  );
}

/** Reads the password of HTTP Basic authentication as a bearer token. */
function takeBasicPassword(
  { headers }: FastifyRequest,
  _reply: FastifyReply,
  done: () => void,
): void {
  const encoded = /^Basic +(\S+)$/i.exec(headers.authorization ?? '')?.[1];
  if (encoded !== undefined) {
    const pair = Buffer.from(encoded, 'base64').toString();
    headers.authorization = `Bearer ${pair.slice(pair.indexOf(':') + 1)}`;
  }
  done();
}

function originsOf(temporalUiUrl: string | undefined): readonly string[] {
  if (temporalUiUrl === undefined) return [];
  const { origin, hostname } = new URL(temporalUiUrl);
  return isLoopback(hostname) ? [origin, origin.replace(hostname, 'localhost')] : [origin];
}

const mapValues = <A, B>(
  fields: Readonly<Record<string, A>>,
  map: (value: A) => B,
): Record<string, B> =>
  Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, map(value)]));

function fromJson({ metadata = {}, data = '' }: Static<typeof JsonPayload>): Payload {
  const bytes = (text: string): Buffer => Buffer.from(text, 'base64');
  return { metadata: mapValues(metadata, bytes), data: bytes(data) };
}

function toJson({ metadata, data }: Payload): Static<typeof JsonPayload> {
  const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');
  return { metadata: mapValues(metadata ?? {}, text), data: text(data ?? new Uint8Array()) };
}
