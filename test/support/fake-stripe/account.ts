/** The state of the fake Stripe account: PaymentIntents, refunds, disputes, and the money that moved. */
import { createDisputes } from './disputes.ts';
import type { Dispute, DisputeStatus } from './disputes.ts';
import type { Subject } from './events.ts';
import { newId } from './ids.ts';
import { createMethods } from './methods.ts';

export type Params = Readonly<Record<string, string | undefined>>;

export interface Intent {
  readonly id: string;
  readonly object: 'payment_intent';
  readonly amount: number;
  readonly currency: string;
  readonly capture_method: string;
  readonly client_secret: string;
  /** Seconds. */
  readonly created: number;
  readonly customer: string | null;
  readonly description: string | null;
  readonly livemode: false;
  readonly metadata: Readonly<Record<string, string>>;
  status: string;
  amount_received: number;
  latest_charge: string | null;
  payment_method: string | null;
  cancellation_reason: string | null;
  last_payment_error: ApiError['fields'] | null;
  next_action: {
    type: string;
    redirect_to_url?: Redirect;
    alipay_handle_redirect?: Redirect;
  } | null;
}

interface Redirect {
  readonly url: string;
  readonly return_url: string;
}

export interface Refund {
  readonly id: string;
  readonly object: 'refund';
  readonly amount: number;
  readonly currency: string;
  readonly payment_intent: string;
  readonly charge: string;
  readonly created: number;
  readonly metadata: Readonly<Record<string, string>>;
  status: 'pending' | 'succeeded' | 'failed';
  failure_reason?: string;
  pending_reason?: string;
}

/** An error response. Stripe stores it under the idempotency key unless it is a validation error. */
export class ApiError extends Error {
  readonly status: number;
  readonly fields: Readonly<Record<string, unknown>>;

  constructor(status: number, message: string, fields: Record<string, unknown> = {}) {
    super(message);
    this.status = status;
    this.fields = { type: 'invalid_request_error', message, ...fields };
  }
}

/** The error of an account that is paused, or not activated yet. It has no code. */
export const PAUSED = new ApiError(400, 'Your account cannot currently make live charges.');

const MAX_AMOUNT = 99_999_999;
const TOKEN_TTL_MS = 12 * 3_600_000;

interface Token {
  readonly method: string;
  /** The Payment Element's option, which must agree with the PaymentIntent. */
  readonly isManual: boolean;
  readonly expiresAt: number;
  isUsed: boolean;
}

export type Account = ReturnType<typeof createAccount>;

export function createAccount(world: {
  readonly now: () => number;
  readonly actionUrl: (intentId: string) => string;
  readonly emit: (type: string, subject: Subject) => void;
  readonly minimumAmount: number;
}) {
  const intents = new Map<string, Intent>();
  const tokens = new Map<string, Token>();
  const methods = createMethods();
  /** The intents that are `processing` because of a capture. */
  const capturing = new Set<string>();
  const refunds: Refund[] = [];
  const refundsByIntent = new Map<string, Refund[]>();
  const disputes = createDisputes(world.emit);
  let fault: ApiError | undefined;
  let hasBalance = true;
  const seconds = (): number => Math.floor(world.now() / 1000);

  function intentOf(id: string | undefined): Intent {
    const intent = intents.get(id ?? '');
    if (intent !== undefined) return intent;
    throw missing(404, 'payment_intent', id);
  }

  function inState(id: string, ...allowed: string[]): Intent {
    const intent = intentOf(id);
    if (allowed.includes(intent.status)) return intent;
    throw new ApiError(400, `This PaymentIntent has a status of ${intent.status}.`, {
      code: 'payment_intent_unexpected_state',
      payment_intent: intent,
    });
  }

  function move(intent: Intent, status: string, event: string): Intent {
    Object.assign(intent, { status, next_action: null, last_payment_error: null });
    if (status === 'succeeded') {
      Object.assign(intent, { amount_received: intent.amount, latest_charge: newId('ch') });
    }
    world.emit(`payment_intent.${event}`, intent);
    if (status === 'succeeded' && intent.payment_method === 'pm_card_createDispute') {
      dispute(intent.id);
    }
    if (status === 'succeeded' && intent.payment_method === 'pm_card_createDisputeInquiry') {
      dispute(intent.id, 'warning_needs_response');
    }
    return intent;
  }

  /** Opens a dispute of a paid intent, or changes its status. The options count only at the opening. */
  function dispute(
    id: string,
    status: DisputeStatus = 'needs_response',
    {
      amount = intentOf(id).amount,
      reason = 'fraudulent',
      caseType = 'chargeback',
      isAnother = false,
    } = {},
  ): Dispute {
    const { currency, latest_charge: charge } = inState(id, 'succeeded');
    const about = { payment_intent: id, charge: charge!, amount, currency, reason, metadata: {} };
    const details = {
      payment_method_details: { card: { case_type: caseType } },
      balance_transactions: [],
    };
    return disputes.put(
      { id: newId('du'), object: 'dispute', created: seconds(), ...about, ...details },
      status,
      isAnother,
    );
  }

  function requireActive(): void {
    if (fault !== undefined) throw fault;
  }

  /** @returns the token's payment method. Stripe documents no error codes for these rejections. */
  function useToken(id: string, intent: Intent): string {
    const param = 'confirmation_token';
    const token = tokens.get(id);
    if (token === undefined) throw missing(404, param, id);
    const fits = token.isManual === (intent.capture_method === 'manual');
    if (token.isUsed || token.expiresAt <= world.now()) throw invalid(param);
    if (!fits)
      throw new ApiError(400, 'The capture_method does not match that of Stripe Elements.');
    token.isUsed = true;
    return token.method;
  }

  function nextActionOf(intent: Intent, returnUrl: string | undefined): Intent['next_action'] {
    if (returnUrl === undefined) return { type: 'use_stripe_sdk' };
    const url = world.actionUrl(intent.id);
    if (intent.payment_method === 'pm_alipay') {
      return {
        type: 'alipay_handle_redirect',
        alipay_handle_redirect: { url, return_url: returnUrl },
      };
    }
    const withSecret = `${url}?payment_intent_client_secret=${intent.client_secret}`;
    return { type: 'redirect_to_url', redirect_to_url: { url: withSecret, return_url: returnUrl } };
  }

  const approve = (intent: Intent): Intent =>
    intent.capture_method === 'manual' && !capturing.has(intent.id)
      ? move(intent, 'requires_capture', 'amount_capturable_updated')
      : move(intent, 'succeeded', 'succeeded');

  function decline(intent: Intent, error: NonNullable<Intent['last_payment_error']>): void {
    Object.assign(intent, {
      status: 'requires_payment_method',
      payment_method: null,
      next_action: null,
      last_payment_error: error,
    });
    world.emit('payment_intent.payment_failed', intent);
  }

  const refundsOf = (id: string): Refund[] => [...(refundsByIntent.get(id) ?? [])];
  const refunded = (id: string): number =>
    refundsOf(id).reduce((sum, one) => sum + (one.status === 'failed' ? 0 : one.amount), 0);

  const chargeOf = ({ id, latest_charge, amount }: Intent) => ({
    id: latest_charge!,
    object: 'charge',
    payment_intent: id,
    amount,
    amount_refunded: refunded(id),
    disputed: disputes.of(id) !== undefined,
  });

  /** Ends a pending refund. One that has succeeded can still fail. */
  function settleRefund(
    id: string,
    status: 'succeeded' | 'failed',
    reason = 'expired_or_canceled_card',
  ): void {
    const refund = refunds.find((one) => one.id === id)!;
    refund.status = status;
    delete refund.pending_reason;
    if (status === 'failed') refund.failure_reason = reason;
    world.emit(status === 'failed' ? 'refund.failed' : 'refund.updated', refund);
  }

  return {
    intents: (): Intent[] => [...intents.values()],
    refunds: (): Refund[] => [...refunds],
    intentOf,
    refundsOf,
    refunded,
    settleRefund,
    chargeOf,
    charges: () => [...intents.values()].filter((one) => one.latest_charge !== null).map(chargeOf),
    dispute,
    disputes: disputes.all,
    disputeOf: disputes.of,
    withdraw: disputes.withdraw,
    reinstate: disputes.reinstate,
    profile: () => ({ id: 'acct_fake', object: 'account', charges_enabled: fault === undefined }),
    /**
     * Fails every create, confirm and refund with this error, or with an error code such as `testmode_charges_only`.
     * Undefined ends that.
     */
    setFault(error: ApiError | string | undefined): void {
      fault =
        typeof error === 'string'
          ? new ApiError(400, 'The account may not do this.', { code: error })
          : error;
    },
    /** Without a balance, new refunds are pending with `insufficient_funds` until `settleRefund`. */
    setBalance: (isEnough: boolean): void => void (hasBalance = isEnough),

    /** What Stripe.js does in the browser. @returns the ConfirmationToken's ID. */
    createToken(method: string, { isManual = false } = {}): string {
      const id = newId('ctoken');
      tokens.set(id, { method, isManual, expiresAt: world.now() + TOKEN_TTL_MS, isUsed: false });
      return id;
    },

    createMethod: methods.create,

    create(params: Params): Intent {
      requireActive();
      const amount = Number(params['amount']);
      const { currency = '', payment_method: method } = params;
      if (!Number.isInteger(amount)) throw invalid('amount', 'parameter_invalid_integer');
      if (amount < world.minimumAmount) throw invalid('amount', 'amount_too_small');
      if (amount > MAX_AMOUNT) throw invalid('amount', 'amount_too_large');
      if (!/^[a-z]{3}$/.test(currency) || currency === 'kpw') throw invalid('currency');
      if (method !== undefined && methods.resultOf(method) === undefined)
        throw missing(400, 'payment_method', method);
      requireAllowed(params);
      const { customer = null, description = null } = params;
      if (Array.from(description ?? '').length > 1_000) throw invalid('description');
      if (customer?.startsWith('cus_') === false) throw missing(400, 'customer', customer);
      const id = newId('pi');
      const intent: Intent = {
        id,
        object: 'payment_intent',
        amount,
        amount_received: 0,
        latest_charge: null,
        currency,
        capture_method: params['capture_method'] ?? 'automatic_async',
        client_secret: `${id}_${newId('secret')}`,
        created: seconds(),
        customer,
        description,
        livemode: false,
        metadata: metadataOf(params),
        status: method === undefined ? 'requires_payment_method' : 'requires_confirmation',
        payment_method: method ?? null,
        cancellation_reason: null,
        last_payment_error: null,
        next_action: null,
      };
      intents.set(id, intent);
      return intent;
    },

    confirm(id: string, params: Params): Intent {
      const intent = inState(id, 'requires_confirmation', 'requires_payment_method');
      const token = params['confirmation_token'];
      const ofToken = token === undefined ? undefined : useToken(token, intent);
      const given = params['payment_method'] ?? ofToken;
      const method = given ?? intent.payment_method ?? '';
      const result = methods.resultOf(method);
      if (result === undefined) throw invalid('payment_method', 'payment_intent_unexpected_state');
      // No recording shows whether a confirm that meets an account fault counts as a use. This assumes the worse.
      if (!methods.use(method))
        throw new ApiError(400, 'This PaymentMethod was used before, and may not be used again.');
      intent.payment_method = method;
      if (fault !== undefined) decline(intent, fault.fields);
      requireActive();
      if (result === 'pays') return approve(intent);
      if (result === 'processing') return move(intent, result, result);
      if (result === 'requires_action') {
        // A token sets `use_stripe_sdk`.
        const returnUrl = token === undefined ? params['return_url'] : undefined;
        move(intent, result, result).next_action = nextActionOf(intent, returnUrl);
        return intent;
      }
      const error = { type: 'card_error', code: 'card_declined', decline_code: result };
      decline(intent, error);
      throw new ApiError(402, 'Your card was declined.', { ...error, payment_intent: intent });
    },

    capture(id: string): Intent {
      const intent = inState(id, 'requires_capture');
      if (intent.payment_method !== 'pm_slow_capture')
        return move(intent, 'succeeded', 'succeeded');
      capturing.add(id);
      return move(intent, 'processing', 'processing');
    },

    cancel(id: string, reason: string | null = null): Intent {
      const open = ['payment_method', 'confirmation', 'action', 'capture'];
      // Stripe's errors list `processing` too, but a bank debit that is under way cannot be stopped.
      const isDebit = methods.resultOf(intentOf(id).payment_method ?? '') === 'processing';
      const intent = inState(
        id,
        ...open.map((need) => `requires_${need}`),
        ...(isDebit ? [] : ['processing']),
      );
      intent.cancellation_reason = reason;
      return move(intent, 'canceled', 'canceled');
    },

    /** Ends 3-D Secure, or a `processing` payment. @returns false if the intent waits for neither. */
    settle(id: string, isApproved: boolean): boolean {
      const intent = intentOf(id);
      if (intent.status !== 'requires_action' && intent.status !== 'processing') return false;
      const code = 'payment_intent_authentication_failure';
      if (isApproved) approve(intent);
      else decline(intent, { type: 'invalid_request_error', code });
      return true;
    },

    refund(params: Params): Refund {
      const intent = intentOf(params['payment_intent']);
      requireActive();
      const reject = (message: string, fields = {}) => new ApiError(400, message, fields);
      if (intent.status !== 'succeeded') throw reject('It has no successful charge to refund.');
      if (disputes.of(intent.id)?.is_charge_refundable === false) {
        throw reject('It is disputed.', { code: 'charge_disputed' });
      }
      const left = intent.amount - refunded(intent.id);
      if (left === 0) throw reject('It is already refunded.', { code: 'charge_already_refunded' });
      const amount = Number(params['amount'] ?? left);
      if (amount > left) throw reject('It exceeds the unrefunded amount.', { param: 'amount' });
      const isSlow = intent.payment_method === 'pm_card_pendingRefund';
      const refund: Refund = {
        id: newId('re'),
        object: 'refund',
        amount,
        currency: intent.currency,
        payment_intent: intent.id,
        charge: intent.latest_charge!,
        created: seconds(),
        metadata: metadataOf(params),
        status: isSlow || !hasBalance ? 'pending' : 'succeeded',
        ...(isSlow && { pending_reason: 'processing' }),
        ...(!hasBalance && { pending_reason: 'insufficient_funds' }),
      };
      refunds.push(refund);
      refundsByIntent.set(intent.id, [...refundsOf(intent.id), refund]);
      world.emit('refund.created', refund);
      return refund;
    },
  };
}

const invalid = (param: string, code?: string): ApiError =>
  new ApiError(400, `Invalid ${param}.`, { param, code });

export const missing = (status: number, param: string, id = ''): ApiError =>
  new ApiError(status, `No such ${param}: '${id}'`, { code: 'resource_missing', param });

function requireAllowed(params: Params): void {
  const type = params['payment_method']?.startsWith('pm_usBank') ? 'us_bank_account' : 'card';
  const allowed = Object.keys(params)
    .filter((name) => name.startsWith('allowed_payment_method_types['))
    .map((name) => params[name]);
  if (allowed.length > 0 && 'automatic_payment_methods[enabled]' in params) {
    throw invalid('automatic_payment_methods', 'parameters_exclusive');
  }
  if (allowed.length === 0 || allowed.includes(type)) return;
  throw invalid('payment_method', 'payment_intent_incompatible_payment_method');
}

function metadataOf(params: Params): Record<string, string> {
  const pairs = Object.entries(params).filter(([name]) => name.startsWith('metadata['));
  return Object.fromEntries(pairs.map(([name, value = '']) => [name.slice(9, -1), value]));
}
