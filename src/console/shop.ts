import { OrderSaga } from '../client/index.js';

/** The API that this page came from. The script is at `desk/desk.js` below it, and a proxy may add a path prefix. */
export const API_BASE = new URL('..', import.meta.url).href.replace(/\/$/, '');

/** It does not retry: pages poll, and a dialog offers to send again. */
export const shopOf = (token: string): OrderSaga =>
  new OrderSaga({ url: API_BASE, token, maxRetries: 0 });

/** 32 random hex digits. Browsers offer `crypto.randomUUID` only on HTTPS and localhost. */
export function newKey(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}
