import { useEffect, useState } from 'preact/hooks';
import { reasonOf } from '../../saga/common/index.js';
import type { StepRecord } from '../../saga/common/index.js';
import type { StepName } from '../../workflows/order-saga.js';
import { changes } from '../api-client/order.js';
import type { OrderDocument } from '../api-client/order.js';
import { watchOrder } from '../api-client/watch-order.js';
import type { Link } from '../api-client/watch-order.js';
import type { Tokens } from './access.js';
import { API_BASE, need } from './api.js';
import { repeat, useWhileVisible } from './while-visible.js';

/** 5 s between looks at the books of a service that may still carry out what a person has settled. */
const LEDGER_MS = 5_000;

export interface LogLine {
  /** Undefined where nobody knows: it had happened when we came to look. */
  readonly at: string | Date | undefined;
  readonly text: string;
}

export interface LedgerLine {
  readonly kind: string;
  readonly key: string;
  readonly amount?: number;
  readonly createdAt: string;
}

/** By the step whose service keeps them; a step may have a service that shows none. */
export type Ledgers = Readonly<Partial<Record<StepName, readonly LedgerLine[]>>>;

export interface Shown {
  readonly order: OrderDocument | undefined;
  readonly log: readonly LogLine[];
  readonly link: Link;
  readonly failure: string;
}

const NOTHING: Shown = { order: undefined, log: [], link: 'connecting', failure: '' };

/** Follows one order, with a line for each change that was seen. */
export function useOrder(orderId: string, { tenant, operator }: Tokens): Shown {
  const [shown, setShown] = useState(NOTHING);
  const inputs = [orderId, tenant, operator];
  useEffect(() => setShown(NOTHING), inputs);
  useWhileVisible((signal) => {
    const update = (change: (shown: Shown) => Partial<Shown>): void => {
      if (!signal.aborted) setShown((earlier) => ({ ...earlier, ...change(earlier) }));
    };
    let hasMissed = true;
    const watcher = {
      onLink: (link: Link) => {
        hasMissed ||= link === 'lost';
        update(() => ({ link }));
      },
      onDocument: (order: OrderDocument) => {
        const seenAt = hasMissed ? undefined : new Date();
        hasMissed = false;
        update(({ order: before, log }) => {
          const placed = { at: order.createdAt, text: `Order placed, ${order.orderId}` };
          const lines = changes(before, order).map(({ text, at = seenAt }) => ({ text, at }));
          return { order, log: [...(before === undefined ? [placed] : log), ...lines] };
        });
      },
    };
    watchOrder({ base: API_BASE, orderId, token: tenant }, watcher, signal)
      // Another tenant's, perhaps: an operator sees the orders of all.
      .catch(() => watchOrder({ base: API_BASE, orderId, token: operator }, watcher, signal))
      .catch((error: unknown) => update(() => ({ failure: reasonOf(error), link: 'ended' })));
  }, inputs);
  return shown;
}

/** What the services have in their books for an order; undefined where they don't show it. */
export function useLedgers(
  order: OrderDocument | undefined,
  token: string,
  isShown: boolean,
): Ledgers | undefined {
  const [ledgers, setLedgers] = useState<Ledgers>();
  useWhileVisible(
    (signal) => {
      if (!isShown || order === undefined) return;
      const look = (): void => {
        need<Ledgers>(`/desk/ledgers?orderId=${order.orderId}`, { token, signal }).then(
          (found) => setLedgers(found),
          () => undefined,
        );
      };
      if (order.steps.some(isSettled)) repeat(look, LEDGER_MS, signal);
      else look();
    },
    [order, token, isShown],
  );
  return ledgers;
}

/** Whether a person has settled an undo: its service may have taken a call before, and still carry it out. */
export const isSettled = ({ compensationState }: StepRecord): boolean =>
  compensationState === 'resolved';
