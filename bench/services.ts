/** Controls and observes the payment and inventory services, through routes that every release has. */
import type { Call } from '../src/services/call-log.ts';
import type { Fault, Operation } from '../src/services/faults.ts';

export interface Services {
  readonly paymentUrl: string;
  readonly inventoryUrl: string;
}

/** Applies whenever the payment is delayed. */
export const INVENTORY_DELAY_MS = 30;

/** Makes the services do their work and then hold back the response. 0 removes both delays. */
export async function setDelay(services: Services, paymentMs: number): Promise<void> {
  const delay = (url: string, operation: Operation, delayMs: number): Promise<unknown> => {
    const faults: Fault[] = paymentMs === 0 ? [] : [{ operation, fault: 'delay-after', delayMs }];
    return fetchJson(`${url}/faults`, {
      method: 'PUT',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(faults),
    });
  };
  await delay(services.paymentUrl, 'charge', paymentMs);
  await delay(services.inventoryUrl, 'reserve', INVENTORY_DELAY_MS);
}

/** Counts the calls that have arrived at both services, duplicates and abandoned calls included. */
export async function callsSince(services: Services, since: Date): Promise<number> {
  const logs = await Promise.all(
    [services.paymentUrl, services.inventoryUrl].map((url) => fetchJson(`${url}/calls`)),
  );
  const from = since.toISOString();
  return (logs as Call[][]).flat().filter(({ at }) => at >= from).length;
}

const fetchJson = async (url: string, init?: RequestInit): Promise<unknown> =>
  JSON.parse(await fetchOk(url, init));

/** @returns the body. @throws Error unless the status is 2xx. */
export async function fetchOk(url: string, init?: RequestInit): Promise<string> {
  const response = await fetch(url, init);
  if (!response.ok) throw new Error(`${url} returned ${response.status}: ${await response.text()}`);
  return response.text();
}
