import { shopOf } from '../shop.ts';

/** A fault to inject into the bundled services. */
export interface Fault {
  readonly operation: 'charge' | 'refund' | 'reserve' | 'release';
  readonly fault: string;
  readonly orderId?: string;
  /** The description of the order that it is for. The service sets `orderId` when that order arrives. */
  readonly description?: string;
  readonly times?: number;
  readonly status?: number;
}

/** A scenario for a test order. */
export interface Experiment {
  readonly id: string;
  readonly label: string;
  readonly description: string;
  /** Fields of the request body. */
  readonly body?: Readonly<Record<string, unknown>>;
  /** Set before the order is placed, for that order alone. */
  readonly fault?: Fault;
}

const SOLD_OUT = { items: [{ sku: 'SOLD-OUT', quantity: 1 }] };

export const EXPERIMENTS: readonly [Experiment, ...Experiment[]] = [
  { id: 'ok', label: 'Success', description: 'Charged, reserved, confirmed.' },
  {
    id: 'declined',
    label: 'Declined',
    description: 'The payment is declined, so there is nothing to compensate.',
    body: { paymentMethod: 'pm_declined' },
  },
  {
    id: 'sold-out',
    label: 'Sold out',
    description: 'The payment succeeds and the reservation fails, so the payment is reversed.',
    body: SOLD_OUT,
  },
  {
    id: '3-d-secure',
    label: '3-D Secure',
    description: 'The payment waits until the customer approves or declines it on another page.',
    body: { paymentMethod: 'pm_requires_action' },
  },
  {
    id: 'lost-response',
    label: 'Lost response',
    description:
      'The charge succeeds and its response is lost. The retry has the same key, so it charges once.',
    fault: { operation: 'charge', fault: 'drop-after', times: 1 },
  },
  {
    id: 'held-charge',
    label: 'Held charge',
    description:
      'The charge does not return until you release it. You can cancel the order meanwhile.',
    fault: { operation: 'charge', fault: 'hold' },
  },
  {
    id: 'stuck-refund',
    label: 'Stuck refund',
    description:
      'The items are sold out and the payment cannot be reversed, so the order needs an operator.',
    body: SOLD_OUT,
    fault: { operation: 'refund', fault: 'error-before', status: 400 },
  },
];

const readFaults = (token: string): Promise<readonly Fault[]> =>
  shopOf(token).request<readonly Fault[]>('/desk/faults');

async function changeFaults(
  token: string,
  change: (faults: readonly Fault[]) => readonly Fault[],
): Promise<void> {
  const left = (await readFaults(token)).filter(({ times }) => times !== 0);
  await shopOf(token).request('/desk/faults', { method: 'PUT', body: change(left) });
}

export const setFault = (token: string, fault: Fault): Promise<void> =>
  changeFaults(token, (faults) => [...faults, fault]);

/** Removes the faults that affect this order, and releases its held calls. */
export async function clearFaults(token: string, orderId: string): Promise<void> {
  await changeFaults(token, (faults) =>
    faults.filter((one) => (one.orderId ?? one.description ?? orderId) !== orderId),
  );
  await shopOf(token).request(`/desk/faults/release?orderId=${orderId}`, { method: 'POST' });
}
