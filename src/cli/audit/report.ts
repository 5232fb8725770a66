import { formatMoney } from '../../domain/money.ts';
import { netOf } from '../../domain/payment-view.ts';
import type { CommandFailure } from '../exit-codes.ts';
import { plain, table } from '../terminal.ts';
import type { Terminal } from '../terminal.ts';
import type { Finding } from './finding.ts';
import type { PeriodFilter } from '../../orders/store/order-periods.ts';

const SUMS = ['charged', 'refunded', 'disputed', 'net'] as const;

/** A sum of many amounts can exceed what a number holds exactly. */
type Total = Record<(typeof SUMS)[number], bigint> & { orders: number };

/** Prints each difference at once, also within the JSON value, and keeps only counts and totals. */
export function createReport({ json, out, paint }: Terminal, scope: PeriodFilter) {
  const counts = {
    orders: 0,
    ordersWithDifferences: 0,
    paymentsWithoutOrder: 0,
    ordersNeedingOperator: 0,
  };
  const totals = new Map<string, Total>();
  let printed = 0;
  const isSound = (): boolean => printed === 0;
  const closeJson = (fields: object): void =>
    out(`${isSound() ? '{"differences":[' : ''}],${JSON.stringify(fields, exactly).slice(1)}`);

  function print({ order, orderId, paymentId }: Finding, difference: string): void {
    const kind = order === undefined ? 'payment' : 'order';
    const entry = JSON.stringify({
      kind,
      orderId,
      tenant: order?.tenant ?? null,
      paymentId,
      difference,
    });
    if (json) out(`${isSound() ? '{"differences":[' : ','}${entry}`);
    else out(paint('red', plain(`DIFFERENCE ${order?.id ?? paymentId ?? '?'}: ${difference}.`)));
    printed += 1;
  }

  function addUp(finding: Finding): void {
    const total = totals.get(finding.currency) ?? {
      orders: 0,
      charged: 0n,
      refunded: 0n,
      disputed: 0n,
      net: 0n,
    };
    const amounts = { ...finding, net: netOf(finding) };
    for (const name of SUMS) total[name] += BigInt(amounts[name]);
    total.orders += 1;
    totals.set(finding.currency, total);
  }

  return {
    isSound,

    add(finding: Finding): void {
      const { order, differences } = finding;
      for (const difference of differences) print(finding, difference);
      if (order === undefined) return void (counts.paymentsWithoutOrder += 1);
      counts.orders += 1;
      if (differences.length > 0) counts.ordersWithDifferences += 1;
      if (order.attention.length > 0) counts.ordersNeedingOperator += 1;
      addUp(finding);
    },

    /** @param hasListedPayments false if the payment service cannot list the provider's payments. */
    finish(hasListedPayments: boolean): void {
      const rows = [...totals]
        .sort(([a], [b]) => a.localeCompare(b))
        .map(([currency, total]) => ({ currency, ...total }));
      if (json) {
        const { from, to, tenant = null } = scope;
        closeJson({
          from,
          to,
          tenant,
          ...counts,
          hasListedPayments,
          totals: rows,
          isSound: isSound(),
        });
        return;
      }
      if (!isSound()) out('');
      const cells = rows.map((row) => [
        row.currency,
        String(row.orders),
        ...SUMS.map((name) => formatMoney(row[name], row.currency)),
      ]);
      if (rows.length > 0)
        for (const line of [...table([['currency', 'orders', ...SUMS], ...cells]), '']) out(line);
      const summary = [
        `Orders: ${counts.orders}`,
        `with differences: ${counts.ordersWithDifferences}`,
        `needing an operator: ${counts.ordersNeedingOperator}`,
      ].join(', ');
      const isChecked =
        hasListedPayments && (scope.tenant === undefined || counts.paymentsWithoutOrder > 0);
      const strays = isChecked ? counts.paymentsWithoutOrder : 'not checked';
      out(paint(isSound() ? 'green' : 'red', `${summary}. Payments without an order: ${strays}.`));
    },

    /** Ends a JSON value that has begun. @returns false if none has, so that the CLI must report the failure. */
    endWith({ message: title, todo: detail }: CommandFailure): boolean {
      if (!json || isSound()) return false;
      closeJson({ error: { title, detail } });
      return true;
    },
  };
}

/** A sum that a JSON reader would round becomes a string. */
export const exactly = (_name: string, value: unknown): unknown =>
  typeof value !== 'bigint'
    ? value
    : Number.isSafeInteger(Number(value))
      ? Number(value)
      : String(value);
