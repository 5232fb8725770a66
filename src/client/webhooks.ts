/** Verifies webhooks as the Standard Webhooks specification says. */
import { invalid, OrderSagaError } from './errors.ts';
import { completeOrder, completeRefund } from './event-defaults.ts';
import type { EventType, Order, Refund } from './schemas.ts';

/** Later releases may add types, so ignore one that you do not know. */
export type WebhookEvent = {
  [Type in EventType]: {
    /** The `webhook-id`. Ignore an event whose ID you have already seen. */
    readonly id: string;
    readonly type: Type;
    readonly timestamp: string;
    readonly data: Type extends `refund.${string}` ? Refund : Order;
  };
}[EventType];

export type WebhookHeaders =
  Pick<Headers, 'get'> | Readonly<Record<string, string | readonly string[] | undefined>>;

/**
 * @param body the raw body, not JSON that was parsed or serialized again.
 * @throws OrderSagaError `signature-invalid` if the signature is missing or wrong, or its time is too far from now.
 */
export async function verifyWebhook(
  body: string | Uint8Array | ArrayBuffer,
  headers: WebhookHeaders,
  secret: string,
  { toleranceSeconds = 300 }: { readonly toleranceSeconds?: number } = {},
): Promise<WebhookEvent> {
  if (typeof body !== 'string' && !ArrayBuffer.isView(body) && !(body instanceof ArrayBuffer))
    throw invalid('body must be the raw text or bytes of the request, not parsed JSON.');
  const keyBytes = typeof secret === 'string' ? bytesOf(secret.replace(/^whsec_/, '')) : undefined;
  if (!keyBytes?.length) throw invalid('secret must be the endpoint’s secret, "whsec_…".');
  const id = headerOf(headers, 'webhook-id');
  const timestamp = headerOf(headers, 'webhook-timestamp');
  const signatures = headerOf(headers, 'webhook-signature').split(' ');
  if (!(Math.abs(Date.now() / 1_000 - Number(timestamp)) <= toleranceSeconds))
    throw rejected(`webhook-timestamp is not within ${toleranceSeconds} seconds of now.`);

  const text = typeof body === 'string' ? body : new TextDecoder().decode(body);
  const signed = new TextEncoder().encode(`${id}.${timestamp}.${text}`);
  const hmac = { name: 'HMAC', hash: 'SHA-256' };
  const key = await crypto.subtle.importKey('raw', keyBytes, hmac, false, ['verify']);
  // After a rotation, each secret signs.
  for (const signature of signatures) {
    const bytes = signature.startsWith('v1,') ? bytesOf(signature.slice(3)) : undefined;
    if (!bytes || !(await crypto.subtle.verify('HMAC', key, bytes, signed))) continue;
    const event = { ...(JSON.parse(text) as WebhookEvent), id };
    if (event.type.startsWith('order.'))
      Object.assign(event.data, completeOrder(event.data as Order));
    if (event.type.startsWith('refund.'))
      Object.assign(event.data, completeRefund(event.data as Refund));
    return event;
  }
  throw rejected('No signature matches. Check the secret, and pass the body unchanged.');
}

const rejected = (message: string): OrderSagaError =>
  new OrderSagaError('signature-invalid', message);

function headerOf(headers: WebhookHeaders, name: string): string {
  const value: unknown =
    typeof headers.get === 'function'
      ? headers.get(name)
      : Object.entries(headers).find(([key]) => key.toLowerCase() === name)?.[1];
  const text = [value].flat().join(' ');
  if (text === '') throw rejected(`The header ${name} is missing.`);
  return text;
}

function bytesOf(base64: string): Uint8Array<ArrayBuffer> | undefined {
  try {
    return Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
  } catch {
    return undefined;
  }
}
