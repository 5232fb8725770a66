/** Reads Stripe's objects. The SDK passes on whatever JSON it gets, so a status that is not known is an error. */
import type Stripe from 'stripe';
import { Unreadable } from '../adapter/provider-errors.ts';
import type { Dispute, NextAction, ProviderPayment, ProviderRefund } from '../adapter/provider.ts';
import { fromStripeAmount, reportedAmount } from './amounts.ts';
import { isAboutAccount } from './errors.ts';

const PAYMENT_STATUSES: Readonly<Record<string, ProviderPayment['status']>> = {
  requires_confirmation: 'created',
  requires_action: 'pending',
  processing: 'pending',
  requires_payment_method: 'declined',
  requires_capture: 'authorized',
  succeeded: 'paid',
  canceled: 'canceled',
};

const REFUND_STATUSES: Readonly<Record<string, ProviderRefund['status']>> = {
  pending: 'pending',
  requires_action: 'pending',
  succeeded: 'succeeded',
  failed: 'failed',
  canceled: 'failed',
};

export function toPayment(intent: Stripe.PaymentIntent): ProviderPayment {
  const status =
    hasAccountFault(intent) || awaitsToken(intent) ? 'created' : PAYMENT_STATUSES[intent.status];
  if (status === undefined) throw unknownStatus('PaymentIntent', intent.status);
  const currency = intent.currency.toUpperCase();
  // Somebody may have captured only a part in the Dashboard.
  const amount = (status === 'paid' && intent.amount_received) || intent.amount;
  return {
    id: intent.id,
    status,
    chargeKey: metadataOf(intent)['charge_key'] ?? '',
    orderId: metadataOf(intent)['order_id'] ?? '',
    keyDigest: metadataOf(intent)['key_digest'],
    amount: fromStripeAmount(amount, currency),
    currency,
    capture: intent.capture_method === 'manual' ? 'manual' : 'automatic',
    declineCode: declineCodeOf(intent),
    nextAction: nextActionOf(intent),
  };
}

/** A PaymentIntent for a ConfirmationToken starts in the status that a decline leads to, but has had no attempt. */
const awaitsToken = (intent: Stripe.PaymentIntent): boolean =>
  intent.status === 'requires_payment_method' &&
  !intent.last_payment_error &&
  !intent.latest_charge;

/** Whether its confirm failed because of the shop's account. That is no decline, so it is confirmed again. */
export const hasAccountFault = ({
  status,
  last_payment_error: error,
}: Stripe.PaymentIntent): boolean =>
  status === 'requires_payment_method' && isAboutAccount(error ?? {});

/** Whether `create` made it. Other programs may use the same account. */
export function isOurs(intent: Stripe.PaymentIntent): boolean {
  const metadata = metadataOf(intent);
  return metadata['charge_key'] !== undefined && metadata['order_id'] !== undefined;
}

export function toRefund(refund: Stripe.Refund): ProviderRefund {
  const status = REFUND_STATUSES[refund.status ?? ''];
  if (status === undefined) throw unknownStatus('Refund', refund.status);
  return {
    id: refund.id,
    refundKey: refundKeyOf(refund),
    amount: fromStripeAmount(refund.amount, refund.currency.toUpperCase()),
    status,
    failureCode:
      status === 'failed' ? (refund.failure_reason ?? refund.status ?? status) : undefined,
    pendingReason: status === 'pending' ? pendingReasonOf(refund) : undefined,
    createdAt: new Date(refund.created * 1000),
  };
}

/** Returns a refund's key, or undefined for a refund that the service did not make. */
export const refundKeyOf = (refund: Stripe.Refund): string | undefined =>
  metadataOf(refund)['refund_key'];

const pendingReasonOf = ({ status, pending_reason: reason }: Stripe.Refund): string | undefined =>
  status === 'requires_action' ? status : (reason ?? undefined);

export function toDispute({ id, status, amount, currency, reason }: Stripe.Dispute): Dispute {
  return { id, status, amount: reportedAmount(amount, currency.toUpperCase()), reason };
}

/** The PaymentIntent that an object is, or belongs to. */
export function paymentIdOf(object: object): string | undefined {
  const fields = object as Readonly<Record<string, unknown>>;
  const id = fields['object'] === 'payment_intent' ? fields['id'] : fields['payment_intent'];
  return typeof id === 'string' ? id : undefined;
}

function declineCodeOf(intent: Stripe.PaymentIntent): string | undefined {
  const { status, last_payment_error: error } = intent;
  if (status !== 'requires_payment_method' && status !== 'canceled') return undefined;
  if (hasAccountFault(intent)) return undefined;
  const code = error?.decline_code ?? error?.code;
  if (code !== undefined || status !== 'canceled') return code;
  return intent.cancellation_reason === 'automatic' ? 'expired' : 'canceled';
}

function nextActionOf(intent: Stripe.PaymentIntent): NextAction | undefined {
  if (intent.status !== 'requires_action') return undefined;
  const { next_action: action, client_secret: clientSecret } = intent;
  const redirect = action?.redirect_to_url?.url;
  if (typeof redirect === 'string') return { type: 'redirect', url: redirect };
  const url =
    action?.alipay_handle_redirect?.url ??
    action?.cashapp_handle_redirect_or_display_qr_code?.hosted_instructions_url ??
    action?.swish_handle_redirect_or_display_qr_code?.hosted_instructions_url;
  // A wallet's page may be only a QR code. With the secret, Stripe.js can open its app.
  if (typeof url === 'string')
    return { type: 'redirect', url, ...(clientSecret !== null && { clientSecret }) };
  return clientSecret === null ? undefined : { type: 'client_secret', clientSecret };
}

const metadataOf = (object: { readonly metadata: Stripe.Metadata | null }): Stripe.Metadata =>
  object.metadata ?? {};

const unknownStatus = (type: string, status: unknown): Error =>
  new Unreadable(
    'payment_unreadable',
    `Stripe returned a ${type} with the unknown status ${String(status)}.`,
  );
