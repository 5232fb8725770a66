/** Reads from the payment service. None of these calls moves money. */
import { Type } from 'typebox';
import type { Static, TSchema } from 'typebox';
import { Value } from 'typebox/value';
import { partialCaptureIn } from '../../domain/partial-capture.ts';
import type { PartialCapture } from '../../domain/partial-capture.ts';
import {
  ChangesSchema,
  DisputeSchema,
  MoneySchema,
  RefundSchema,
  Text,
  TextOrNull,
} from '../../domain/payment-contract.ts';
import type { PaymentView } from '../../domain/payment-contract.ts';
import type { NextAction } from '../../domain/payment.ts';
import { callService } from './client.ts';
import { factsOf, summaryOf } from './meaning.ts';
import type { Body, ServiceResponse } from './response.ts';
import type { Service } from './service.ts';

/** A client waits for the response, and the service may ask its provider. */
const TIMEOUT_MS = 5_000;

const MaybeText = Type.Optional(TextOrNull);

/** This schema is more lenient than the contract: a field may be absent if it can be null, or if no order uses it. */
const View = Type.Object({
  ...MoneySchema.properties,
  version: Type.Integer(),
  state: Text,
  providerRefunds: Type.Array(
    Type.Object({
      ...RefundSchema.properties,
      origin: Type.Optional(Type.Unknown()),
      refundKey: MaybeText,
      pendingReason: MaybeText,
      failureCode: MaybeText,
    }),
  ),
  dispute: Type.Union([
    Type.Object({ ...DisputeSchema.properties, reason: MaybeText }),
    Type.Null(),
  ]),
});

const Changes = Type.Object({
  ...ChangesSchema.properties,
  changes: Type.Array(Type.Object({ orderId: Type.String() })),
});

/** The payment service has responded to a read with an error. */
export class ReadFailed extends Error {
  readonly status: number;
  readonly partialCapture: PartialCapture | undefined;
  readonly failureCode: unknown;

  constructor(path: string, response: ServiceResponse) {
    super(`${path} returned ${summaryOf(response)}`);
    this.status = response.status;
    this.partialCapture = partialCaptureIn(response.body);
    this.failureCode = response.body?.['failureCode'];
  }
}

/** Whether the payment itself is the cause, as after a partial capture. */
export const isPermanentFailure = (error: unknown): boolean =>
  error instanceof ReadFailed && error.failureCode === 'payment_unreadable';

/** Whether a repeat will not help, at least until someone corrects the provider's key. */
export const isLastingFailure = (error: unknown): boolean =>
  isPermanentFailure(error) ||
  (error instanceof ReadFailed && error.failureCode === 'payment_unknown');

export interface ChargeStatus {
  readonly isPending: boolean;
  readonly nextAction: NextAction | null;
  /** The failure code of each refund that has failed, by downstream key. */
  readonly failedRefunds: ReadonlyMap<unknown, string | undefined>;
  /** The downstream keys of the refunds that are pending. */
  readonly pendingRefunds: ReadonlySet<unknown>;
  /**
   * Returns the payment's view, as `paymentViewOf` does. It is parsed on demand, because only the capability `changes`
   * defines its fields.
   */
  readonly view: () => PaymentView | undefined;
}

/**
 * Asks the payment service for the current state of a charge.
 *
 * @param mustExist whether the service has reported the charge before. A 404 that may be a proxy's then fails the read.
 * @returns undefined if it has none. @throws Error
 */
export async function readCharge(
  payment: Service,
  chargeKey: string,
  mustExist = false,
): Promise<ChargeStatus | undefined> {
  const body = await get(payment, `/charges/${encodeURIComponent(chargeKey)}`, () => !mustExist);
  if (body === undefined) return undefined;
  const { state = 'pending', nextAction, refunds } = body;
  const listed = [refunds].flat().map((refund) => Object(refund) as Body);
  const failed = listed.filter(({ status }) => status === 'failed');
  const pending = listed.filter(({ status }) => status === 'pending');
  return {
    isPending: state === 'pending',
    nextAction: state === 'pending' ? toNextAction(Object(nextAction) as Body) : null,
    failedRefunds: new Map(failed.map((one) => [one['refundKey'], factsOf(one).failureCode])),
    pendingRefunds: new Set(pending.map((one) => one['refundKey'])),
    view: () => paymentViewOf(body),
  };
}

/**
 * Copies the fields of the capability `changes` one by one, so that no client secret is stored.
 *
 * @returns undefined for a service without the capability. @throws Error that names a malformed field.
 */
export function paymentViewOf(body: Body): PaymentView | undefined {
  if (body['providerRefunds'] === undefined) return undefined;
  const { version, state, amountCharged, providerRefunds, dispute } = parse(View, body, 'a charge');
  return {
    version,
    state,
    amountCharged,
    providerRefunds: providerRefunds.map((one) => ({
      id: one.id,
      refundKey: one.refundKey ?? null,
      isCompensation: one.isCompensation,
      amount: one.amount,
      status: one.status,
      pendingReason: (one.status === 'pending' && one.pendingReason) || null,
      ...(one.status === 'succeeded' &&
        one.returnedReason && { returnedReason: one.returnedReason }),
      failureCode: one.failureCode ?? null,
      createdAt: new Date(one.createdAt).toISOString(),
    })),
    dispute: dispute && {
      id: dispute.id,
      status: dispute.status,
      amount: dispute.amount,
      reason: dispute.reason ?? null,
    },
    ...(dispute?.withdrawals && {
      disputeWithdrawals: dispute.withdrawals.map(({ disputeId, createdAt }) => ({
        disputeId,
        createdAt: new Date(createdAt).toISOString(),
      })),
    }),
  };
}

/** One page of the charges that have changed. @param cursor null for the first page. @throws Error */
export async function readChanges(
  payment: Service,
  cursor: string | null,
): Promise<Static<typeof Changes>> {
  const query = cursor === null ? '' : `?cursor=${encodeURIComponent(cursor)}`;
  const body = await get(payment, `/changes${query}`);
  if (body !== undefined) return changesOf(body);
  throw new Error('/changes returned 404, although PAYMENT_CAPABILITIES lists "changes"');
}

/** @throws Error that names a malformed field. */
export const changesOf = (json: unknown): Static<typeof Changes> =>
  parse(Changes, Object(json) as Body, 'the changes');

/**
 * Finds the order that a provider's payment, charge, refund or dispute belongs to, if any.
 *
 * @param hasChanges whether the service has a feed, whose read shows that a plain 404 is not a proxy's.
 * @throws Error
 */
export async function orderIdOfObject(
  payment: Service,
  id: string,
  hasChanges: boolean,
): Promise<unknown> {
  const isReachable = async (): Promise<boolean> =>
    !hasChanges || (await get(payment, '/changes')) !== undefined;
  return (await get(payment, `/provider/objects/${encodeURIComponent(id)}`, isReachable))?.[
    'orderId'
  ];
}

/** Whether it is the bundled service on its demo ledger, which moves no money. @throws Error */
export const isDemo = async (payment: Service): Promise<boolean> =>
  (await get(payment, '/demo'))?.['demo'] === true;

/** Whether it says that it moves no money: as the demo, or in its provider's test mode. @throws Error */
export const isTrial = async (payment: Service): Promise<boolean> =>
  (await isDemo(payment)) || (await get(payment, '/provider'))?.['livemode'] === false;

/** @param trustsPlain404 whether a 404 without a problem document of the service also means that there is nothing. */
async function get(
  payment: Service,
  path: string,
  trustsPlain404 = (): boolean | Promise<boolean> => true,
): Promise<Body | undefined> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const response = await callService(payment, { method: 'GET', path }, signal);
  if (response.status === 404 && (response.problem !== undefined || (await trustsPlain404())))
    return undefined;
  if (response.status !== 200) throw new ReadFailed(path, response);
  return response.body ?? {};
}

function parse<Schema extends TSchema>(schema: Schema, body: Body, what: string): Static<Schema> {
  const [error] = Value.Errors(schema, body);
  if (error === undefined) return body as Static<Schema>;
  throw new Error(
    `The payment service returned ${what} in another form: body${error.instancePath} ${error.message}`,
  );
}

function toNextAction({ type, url, clientSecret }: Body): NextAction | null {
  if (type === 'redirect' && typeof url === 'string' && /^https?:\/\//i.test(url))
    return typeof clientSecret === 'string' ? { type, url, clientSecret } : { type, url };
  return type === 'client_secret' && typeof clientSecret === 'string'
    ? { type, clientSecret }
    : null;
}
