import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'csv-parse/sync';
import { command } from '../cli/command.ts';
import { temporaryFolder } from './cleanup.ts';
import type { RunningStack } from './stack.ts';

/** Each order's exported movements at the provider add up to its net in the audit. */
export async function assertMovementsAddUp({ env }: RunningStack, from: string): Promise<void> {
  const file = join(temporaryFolder('movements'), 'audit.csv');
  const rowsOf = async (option: string) => {
    await command({ DATA_DIR: env['DATA_DIR'] }, ['audit', '--from', from, option, file]);
    return parse<Record<string, string>>(await readFile(file), { bom: true, columns: true });
  };
  const audited = (await rowsOf('--csv')).filter(({ created_at: at = '' }) => at >= from);
  const movements = (await rowsOf('--movements')).filter(({ kind }) => kind !== 'outside');
  const netOf = (orderId: string | undefined): number =>
    movements
      .filter((one) => one['order_id'] === orderId)
      .reduce((sum, { amount }) => sum + Number(amount), 0);

  assert.notEqual(audited.length, 0);
  assert.deepEqual(
    audited.map(({ order_id: id }) => [id, netOf(id)]),
    audited.map(({ order_id: id, net }) => [id, Number(net)]),
  );
}
