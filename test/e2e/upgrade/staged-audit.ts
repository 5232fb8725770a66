/** Earlier orders that `audit` can find only through their stored payment, whichever release has written it. */
import assert from 'node:assert/strict';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../../../hammer/cleanup.js';
import type { CommandResult } from '../../cli/command.js';
import { until } from '../../support/until.js';
import { confirmedOrder } from './staged-refunds.js';
import type { System } from './system.js';

export interface DashboardRefund {
  readonly orderId: string;
  /** A period that has the refund, and begins after the order was placed. */
  readonly from: string;
  readonly to: string;
}

/** Places an order, refunds it at the provider, and waits until `system` has stored that. */
export async function stageDashboardRefund(system: System): Promise<DashboardRefund> {
  const orderId = await confirmedOrder(system);
  const from = new Date().toISOString();
  const request = { method: 'POST', body: JSON.stringify({ amount: 400 }) };
  await system.payment.json(`/demo/orders/${orderId}/refunds`, request);
  const to = new Date(Date.now() + 1).toISOString();
  await until(async () => (await system.get(`/orders/${orderId}`)).json['amountRefunded'] === 400);
  return { orderId, from, to };
}

/** Checks that the audit of each refund's period has its order, and none of the others. */
export async function assertAuditFinds(
  refunds: readonly DashboardRefund[],
  cli: (...args: string[]) => Promise<CommandResult>,
): Promise<void> {
  const folder = temporaryFolder('audit');
  const file = join(folder, 'audit.csv');
  for (const { orderId, from, to } of refunds) {
    const { exitCode, out, err } = await cli('audit', '--from', from, '--to', to, '--csv', file);

    assert.equal(exitCode, 0, out + err);
    const csv = await readFile(file, 'utf8');
    const found = refunds.map((one) => one.orderId).filter((id) => csv.includes(id));
    assert.deepEqual(found, [orderId]);
  }
  await rm(folder, { recursive: true });
}
