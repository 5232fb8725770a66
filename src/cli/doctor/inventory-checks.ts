import type { Config } from '../../platform/config/config.ts';
import type { Service } from '../../platform/downstream/service.ts';
import { INVENTORY_PROBLEMS } from '../../services/inventory/problems.ts';
import { get } from './api-checks.ts';
import { ok, warn } from './check.ts';
import type { Check } from './check.ts';

/** Warns if the inventory service offers returns, and the settings do not use them. */
export async function inventoryCheck({ inventory, inventoryCapabilities }: Config): Promise<Check> {
  const name = 'inventory settings';
  const detail = `capabilities: ${inventoryCapabilities.join(', ') || 'none'}`;
  if (inventoryCapabilities.includes('returns') || !(await offersReturns(inventory))) {
    return { name, ...ok(detail) };
  }
  const todo =
    'The inventory service offers more. Set INVENTORY_CAPABILITIES=returns here and at the API.';
  return { name, ...warn(`${detail}; not switched on: returns`, todo) };
}

/** Each bundled service that has returns explains their problem type. The check "inventory" reports one that is down. */
async function offersReturns(inventory: Service): Promise<boolean> {
  const type = `/problems/${INVENTORY_PROBLEMS['return-exceeds-reservation'].slug}`;
  const response = await get(inventory, type).catch(() => undefined);
  return response?.body?.['type'] === type;
}
