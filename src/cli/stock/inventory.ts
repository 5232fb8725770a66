import { parseConfig } from '../../platform/config/config.ts';
import type { Service } from '../../platform/config/config.ts';
import { callService } from '../../platform/downstream/client.ts';
import type { ServiceCall } from '../../platform/downstream/client.ts';
import type { Body } from '../../platform/downstream/response.ts';
import type { Stock } from '../../services/inventory/stock.ts';
import { reasonOf } from '../../util/reason-of.ts';
import type { Context } from '../command.ts';
import { findLocalStack, ignoredStackAdvice, isSet } from '../deployment.ts';
import { CommandFailure, EXIT, usageError } from '../exit-codes.ts';
import { USES } from '../used-settings.ts';

const TIMEOUT_MS = 15_000;
const IMPORT_TIMEOUT_MS = 80_000;

export interface Inventory extends Service {
  readonly interrupted: AbortSignal;
}

/**
 * Finds the inventory service. It never uses a default address: that would change the stock of whichever service runs
 * on this machine.
 */
export async function inventoryOf({ env, interrupted }: Context): Promise<Inventory> {
  const config = isSet(env, 'INVENTORY_URL')
    ? parseConfig(env, USES.stock)
    : (await findLocalStack(env, USES.stock))?.config;
  if (config !== undefined) return { ...config.inventory, interrupted };
  const advice = ignoredStackAdvice(env) ?? 'Or run this in the folder of "npx order-saga start".';
  throw usageError(
    'No inventory service is known.',
    `Set INVENTORY_URL and INVENTORY_TOKEN. ${advice}`,
  );
}

/** @param field one that the right response has. @param sku names the record in a 404. @throws CommandFailure */
export async function callInventory<T>(
  inventory: Inventory,
  call: ServiceCall,
  field: keyof T & string,
  sku?: string,
): Promise<T> {
  const { url, interrupted } = inventory;
  const isImport = call.method === 'POST';
  const timeout = AbortSignal.timeout(isImport ? IMPORT_TIMEOUT_MS : TIMEOUT_MS);
  const outcome = isImport ? 'Either all rows were applied or none. ' : '';
  const signal = AbortSignal.any([interrupted, timeout]);
  const { status, body = {} } = await callService(inventory, call, signal).catch(
    (error: unknown) => {
      if (interrupted.aborted)
        throw new CommandFailure(EXIT.interrupted, `${outcome}Ended by ctrl-c.`);
      const why = timeout.aborted ? 'timeout' : reasonOf(error);
      const message = `The inventory service at ${url} does not respond: ${why}.`;
      const todo = `${outcome}Check INVENTORY_URL. The command is safe to repeat.`;
      throw new CommandFailure(EXIT.unreachable, message, { todo });
    },
  );
  if (status === 200 && field in body) return body as T;
  const problem = 'type' in body ? { problem: body } : {};
  if (status === 404 && sku !== undefined) {
    throw new CommandFailure(EXIT.rejected, `${url} has no stock record for "${sku}".`, {
      todo: 'Create one with "npx order-saga stock set".',
      ...problem,
    });
  }
  throw new CommandFailure(
    status === 503 ? EXIT.unreachable : EXIT.rejected,
    `The inventory service at ${url} returned ${status} and no stock record.`,
    { todo: adviceFor(status, body), ...problem },
  );
}

function adviceFor(status: number, { detail }: Body): string {
  if (status === 401) return 'Check INVENTORY_TOKEN.';
  const advice = 'Check that INVENTORY_URL names the bundled service of this release.';
  if (typeof detail !== 'string' || status === 404) return advice;
  // The command has checked its input, so a service that rejects a field has another schema.
  return detail.startsWith('body/') ? `${detail}\nNothing changed. ${advice}` : detail;
}

export async function allStock(inventory: Inventory): Promise<readonly Stock[]> {
  const all: Stock[] = [];
  for (;;) {
    const last = all.at(-1);
    const path = last ? `/stock?after=${encodeURIComponent(last.sku)}` : '/stock';
    const page = await callInventory<{ items: Stock[] }>(
      inventory,
      { method: 'GET', path },
      'items',
    );
    if (page.items.length === 0) return all;
    all.push(...page.items);
  }
}
