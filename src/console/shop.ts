import { OrderSaga } from '../client/index.ts';

/** The API that this page came from. The script is at `desk/desk.js` below it, and a proxy may add a path prefix. */
export const API_BASE = new URL('..', import.meta.url).href.replace(/\/$/, '');

const rejectionListeners = new Set<(token: string) => void>();

/** Reports each token that gets a 401, from any page or dialog. @returns a function that ends the reports. */
export function onRejectedToken(listener: (token: string) => void): () => void {
  rejectionListeners.add(listener);
  return () => void rejectionListeners.delete(listener);
}

/** It does not retry: pages poll, and a dialog offers to send again. */
export const shopOf = (token: string): OrderSaga =>
  new OrderSaga({
    url: API_BASE,
    token,
    maxRetries: 0,
    async fetch(url, init) {
      const response = await fetch(url, init);
      if (response.status === 401) for (const listener of rejectionListeners) listener(token);
      return response;
    },
  });

/** 32 random hex digits. Browsers offer `crypto.randomUUID` only on HTTPS and localhost. */
export function newKey(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}
