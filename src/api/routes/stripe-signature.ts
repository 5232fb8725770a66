import type { FastifyRequest } from 'fastify';
import type { Body } from '../../platform/downstream/response.ts';

/** Anyone can send a wrong signature, and could otherwise fill the log. */
const WARNING_INTERVAL_MS = 60_000;

const CAUSES = {
  mismatch:
    'its signature matches no secret in STRIPE_WEBHOOK_SECRET. Use the signing secret of this endpoint and mode, and let no proxy change the body',
  old: 'its signature matches STRIPE_WEBHOOK_SECRET, but is too old. Check the clock of this machine',
  missing:
    'it has no signature to check with STRIPE_WEBHOOK_SECRET. Let your proxy pass the Stripe-Signature header on',
};

/** Returns the event of a request that Stripe has signed, and otherwise undefined. */
type EventReader = (request: FastifyRequest) => Body | undefined;

/** Makes a reader that also warns of a failed signature, at most once a minute for each cause. */
export async function createEventReader(secrets: readonly string[]): Promise<EventReader> {
  const { webhooks } = (await import('stripe')).default;
  const warnedAtMs = new Map<string, number>();

  /** `constructEvent` rejects thin events. */
  function signedEvent({ body, headers }: FastifyRequest, maxAgeSeconds: number): Body | undefined {
    const header = headers['stripe-signature'] ?? '';
    for (const secret of secrets) {
      try {
        if (webhooks.signature?.verifyHeader(body as Buffer, header, secret, maxAgeSeconds))
          return Object(JSON.parse(String(body))) as Body;
      } catch {
        // The SDK's error holds the whole body, which may have a client secret.
      }
    }
    return undefined;
  }

  /** Finds none for a request that does not claim to be Stripe's, such as the probe of `doctor`. */
  function causeOf(request: FastifyRequest): string | undefined {
    const { 'stripe-signature': signature, 'user-agent': agent = '' } = request.headers;
    if (signature === undefined) return agent.startsWith('Stripe/') ? CAUSES.missing : undefined;
    return signedEvent(request, Infinity) === undefined ? CAUSES.mismatch : CAUSES.old;
  }

  function warn(request: FastifyRequest): void {
    const cause = causeOf(request);
    if (cause === undefined) return;
    if (performance.now() - (warnedAtMs.get(cause) ?? -Infinity) < WARNING_INTERVAL_MS) return;
    warnedAtMs.set(cause, performance.now());
    request.log.warn(`rejected a Stripe event: ${cause}`);
  }

  return (request) => {
    const event = signedEvent(request, webhooks.DEFAULT_TOLERANCE);
    if (event === undefined) warn(request);
    return event;
  };
}
