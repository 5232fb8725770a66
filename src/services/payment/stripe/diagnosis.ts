/** Finds out what the key and the account cannot do, without moving money. */
import Stripe from 'stripe';
import type { Finding } from '../adapter/provider.ts';
import { ifOffered } from './lists.ts';

/** A write to this ID moves no money. It finds a missing permission only if Stripe checks that before the object. */
const NO_PAYMENT = 'pi_order_saga_permission_check';

export async function diagnose(
  stripe: Stripe,
  isLive: boolean,
  fail: (error: unknown) => never,
): Promise<readonly Finding[]> {
  async function permission(
    feature: Finding['feature'],
    needed: string,
    call: Promise<unknown>,
  ): Promise<readonly Finding[]> {
    try {
      await call;
    } catch (error) {
      const status = error instanceof Stripe.errors.StripeError ? error.statusCode : undefined;
      if (status === 403) return [{ feature, problem: `The key lacks ${needed}.` }];
      if (status !== 400 && status !== 404) fail(error);
    }
    return [];
  }

  /** A sandbox charges even if its account is not activated. */
  async function activation(): Promise<readonly Finding[]> {
    const account = isLive ? await ifOffered(stripe.accounts.retrieveCurrent(), fail) : undefined;
    if (account?.charges_enabled !== false) return [];
    return [{ feature: 'account', problem: 'Stripe has not enabled live charges for it.' }];
  }

  const { paymentIntents, refunds, disputes, events } = stripe;
  const findings = await Promise.all([
    activation(),
    permission('payments', 'write access to PaymentIntents', paymentIntents.cancel(NO_PAYMENT)),
    permission(
      'refunds',
      'write access to Refunds, which Stripe may list as "Charges and Refunds"',
      refunds.create({ payment_intent: NO_PAYMENT }),
    ),
    permission('disputes', 'read access to Payment Disputes', disputes.list({ limit: 1 })),
    permission('events', 'read access to Events', events.list({ limit: 1 })),
  ]);
  return findings.flat();
}
