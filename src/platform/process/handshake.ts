import {
  getDefaultAutoSelectFamilyAttemptTimeout,
  setDefaultAutoSelectFamilyAttemptTimeout,
} from 'node:net';

/** Enough for a distant host, even if the first packet is lost and sent again after a second. */
export const HANDSHAKE_TIMEOUT_MS = 2_000;

/**
 * If a host has several addresses, Node aborts the TCP handshake with each but the last after as little as 250 ms. This
 * raises that time for every connection of the process, and keeps a longer one that Node's own flag has set.
 */
export function allowSlowHandshakes(): void {
  setDefaultAutoSelectFamilyAttemptTimeout(
    Math.max(getDefaultAutoSelectFamilyAttemptTimeout(), HANDSHAKE_TIMEOUT_MS),
  );
}
