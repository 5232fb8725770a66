/** The adapter's provider for Stripe, with PaymentIntents. */
import { createHash } from 'node:crypto';
import type Stripe from 'stripe';
import type { Config } from '../../../platform/config/config.ts';
import { isLiveKey } from '../../../platform/config/stripe-keys.ts';
import type { ProviderTraits } from '../adapter/context.ts';
import { KeySpent, Rejected } from '../adapter/provider.ts';
import type { NewPayment, Provider, ProviderPayment, ProviderRefund } from '../adapter/provider.ts';
import { toStripeAmount } from './amounts.ts';
import { changeReads } from './changes.ts';
import { createStripeClient } from './client.ts';
import { diagnose } from './diagnosis.ts';
import { translate, translateRead } from './errors.ts';
import type { Log } from './errors.ts';
import { createListedPayments } from './listed-payments.ts';
import { ifOffered, itemsOf, nextOf, pageAfter, toSeconds } from './lists.ts';
import { hasAccountFault, toPayment, toRefund } from './objects.ts';
import { withOutageDetection } from './outages.ts';
import { allowedTypes } from './payment-methods.ts';
import { withRepeats } from './repeats.ts';
import { encodeReturnUrl } from './return-url.ts';
import { createTotals } from './totals.ts';

const MAX_KEY_LENGTH = 255;

/**
 * Only a confirm takes a ConfirmationToken, which brings its own mandate data and `use_stripe_sdk`. It is single-use,
 * so a repeated confirm is either replayed or rejected, and the PaymentIntent's status decides the outcome.
 */
const isToken = (paymentMethod: string): boolean => paymentMethod.startsWith('ctoken_');

/**
 * To run `conformance payment` against a service with this provider, set its `PAYMENT_TOKEN` and add these options:
 *
 *     --capabilities pending,capture,refunds,changes --patience 30 --good-method pm_card_visa
 *     --declined-method pm_card_visa_chargeDeclined --pending-method pm_card_authenticationRequired
 */
export function createStripeProvider(
  config: Config,
  log: Log,
): Required<Provider> & ProviderTraits {
  const stripe = createStripeClient(config);
  const { paymentIntents: intents, refunds } = stripe;
  const { secretKey = '' } = config.payments.stripe;
  const isLive = isLiveKey(secretKey);
  const fail = (error: unknown): never => {
    throw translate(error, log);
  };
  const failRead =
    (id: string) =>
    (error: unknown): never => {
      throw translateRead(error, log, id);
    };
  const retrieve = (id: string): Promise<ProviderPayment> =>
    intents.retrieve(id).then(toPayment, failRead(id));

  function fresh(intent: Stripe.Response<Stripe.PaymentIntent>): ProviderPayment {
    if (isReplay(intent)) throw new KeySpent('Stripe replayed an earlier response.');
    return toPayment(intent);
  }

  async function refundsOf(id: string): Promise<readonly ProviderRefund[]> {
    const all: ProviderRefund[] = [];
    let cursor: string | undefined;
    do {
      const page = await refunds
        .list({ payment_intent: id, ...pageAfter(cursor) })
        .catch(failRead(id));
      all.push(...itemsOf(page).map(toRefund));
      cursor = nextOf(page);
    } while (cursor !== undefined);
    return all.reverse();
  }

  const listed = createListedPayments(log);
  const changes = changeReads(stripe, fail);
  const provider = withOutageDetection({
    name: 'stripe',
    isLive,

    async create(payment, key) {
      const intent = await intents.create(paramsOf(payment), keyed(key)).catch((error: unknown) => {
        throw translate(error, log, true);
      });
      return isReplay(intent) ? retrieve(intent.id) : toPayment(intent);
    },
    retrieve,
    async confirm(id, key, { returnUrl, paymentMethod }) {
      const params = returnUrl === undefined ? {} : { return_url: encodeReturnUrl(returnUrl) };
      if (isToken(paymentMethod)) {
        const withToken = { ...params, confirmation_token: paymentMethod };
        return intents.confirm(id, withToken, keyed(key)).then(fresh, fail);
      }
      try {
        return await intents.confirm(id, params, keyed(key)).then(fresh, fail);
      } catch (error) {
        // An earlier confirm that failed with an account fault may have detached the payment method.
        const isDetached =
          error instanceof Rejected && error.code === 'payment_intent_unexpected_state';
        if (!isDetached || !hasAccountFault(await intents.retrieve(id).catch(fail))) throw error;
        const withMethod = { ...params, payment_method: paymentMethod };
        return intents.confirm(id, withMethod, keyed(`${key}:attach`)).then(fresh, fail);
      }
    },
    capture: (id, key) => intents.capture(id, {}, keyed(key)).then(fresh, fail),
    cancel: (id, key) => intents.cancel(id, {}, keyed(key)).then(fresh, fail),

    async list(since, cursor) {
      const paging = pageAfter(cursor);
      const created = { gte: toSeconds(since) };
      const page = await intents
        .list({ ...paging, created })
        .catch(fail)
        // localstripe rejects the filter. The unfiltered list is slower, but gives the same result.
        .catch((error: unknown) => {
          if (!(error instanceof Rejected)) throw error;
          return intents.list(paging).catch(fail);
        });
      const recent = itemsOf(page).filter((intent) => intent.created >= created.gte);
      const newest = Math.max(...recent.map((intent) => intent.created));
      return {
        payments: listed.read(recent),
        newest: recent.length > 0 ? new Date(newest * 1000) : undefined,
        next: nextOf(page),
      };
    },

    async refund(id, key, { refundKey, orderId, amount, currency }) {
      const params = {
        payment_intent: id,
        amount: toStripeAmount(amount, currency),
        metadata: { order_id: orderId, refund_key: refundKey },
      };
      return refunds.create(params, keyed(key)).then(toRefund, fail);
    },
    refunds: refundsOf,

    async search(chargeKey, keyDigest) {
      const orDigest = keyDigest === undefined ? '' : ` OR metadata["key_digest"]:"${keyDigest}"`;
      const query = `metadata["charge_key"]:${JSON.stringify(chargeKey)}${orDigest}`;
      const page = await ifOffered(intents.search({ query, limit: 100 }), fail);
      // Stripe's search ignores case.
      const isMatch = (one: ProviderPayment): boolean =>
        one.chargeKey === chargeKey || (keyDigest !== undefined && one.keyDigest === keyDigest);
      return page && listed.read(itemsOf(page)).filter(isMatch);
    },
    ...changes,
    totals: createTotals(stripe, { refunds: refundsOf, dispute: changes.dispute }, fail),
    diagnose: async () => [...(await diagnose(stripe, isLive, fail)), ...listed.findings()],
  });
  return { ...withRepeats(provider), rejectsDisputedRefunds: true, keyDigest: sha256(secretKey) };
}

function paramsOf(payment: NewPayment): Stripe.PaymentIntentCreateParams {
  const { amount, currency, paymentMethod, paymentCustomer: customer, description } = payment;
  return {
    amount: toStripeAmount(amount, currency),
    currency: currency.toLowerCase(),
    ...(!isToken(paymentMethod) && { payment_method: paymentMethod }),
    metadata: {
      order_id: payment.orderId,
      charge_key: payment.chargeKey,
      ...(payment.keyDigest !== undefined && { key_digest: payment.keyDigest }),
    },
    ...(customer !== undefined && { customer }),
    ...(description !== undefined && { description }),
    ...(payment.capture === 'manual' && { capture_method: 'manual' }),
    // Stripe rejects this together with `automatic_payment_methods`.
    allowed_payment_method_types: allowedTypes(payment.returnUrl !== undefined),
  };
}

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');

const keyed = (key: string): Stripe.RequestOptions => ({
  idempotencyKey: key.length <= MAX_KEY_LENGTH ? key : sha256(key),
});

const isReplay = ({ lastResponse }: Stripe.Response<object>): boolean =>
  lastResponse.headers['idempotent-replayed'] === 'true';
