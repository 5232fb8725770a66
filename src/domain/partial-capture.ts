/** Staff can capture a part of an authorization at the provider. The payment service then fails each call and each read. */
import { formatMoney } from './money.ts';

/** What such a failure may report. */
export interface PartialCapture {
  readonly amountCharged: number;
  readonly currency: string;
}

/** @param reported the problem document of a failed call or read. */
export function partialCaptureIn(reported: unknown): PartialCapture | undefined {
  const { amountCharged, currency } = Object(reported) as Record<string, unknown>;
  const isAmount =
    typeof amountCharged === 'number' && Number.isSafeInteger(amountCharged) && amountCharged > 0;
  const isCurrency = typeof currency === 'string' && /^[A-Z]{3}$/.test(currency);
  return isAmount && isCurrency ? { amountCharged, currency } : undefined;
}

export const partialCaptureAdvice = (
  { amountCharged, currency }: PartialCapture,
  isResolved: boolean,
): string =>
  `Someone has captured ${formatMoney(amountCharged, currency)} at the provider, which the order cannot refund. Unless someone already has, refund it in the provider's dashboard${isResolved ? '' : ', and then resolve the payment as returned through the provider'}.`;
