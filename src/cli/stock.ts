import { parseConfig } from '../platform/config.js';
import type { Environment, Service } from '../platform/config.js';
import { callService } from '../platform/downstream/client.js';
import type { Body, ServiceResponse } from '../platform/downstream/response.js';
import type { Stock } from '../services/inventory/stock.js';
import { reasonOf } from '../util/reason-of.js';
import type { Context } from './command.js';
import { CommandFailure, EXIT, usageError } from './exit-codes.js';
import type { ExitCode } from './exit-codes.js';
import { findLocalStack, isSet } from './deployment.js';

const TIMEOUT_MS = 15_000;

/** `stock get` and, with `onHand`, `stock set`. */
export async function stock(context: Context, sku: string, onHand?: number): Promise<ExitCode> {
  const { env, terminal } = context;
  const inventory = await inventoryOf(env);
  const { status, body: json = {} } = await send(inventory, sku, onHand, context.interrupted);
  if (status === 200 && typeof json['onHand'] === 'number') {
    const now = json as unknown as Stock;
    const text = `${sku}: ${now.onHand} on hand, ${now.reserved} reserved, ${now.available} available`;
    terminal.out(terminal.json ? JSON.stringify(json) : text);
    return EXIT.done;
  }
  const problem = 'type' in json ? { problem: json } : {};
  if (status === 404 && onHand === undefined) {
    throw new CommandFailure(EXIT.rejected, `${inventory.url} has no stock record for "${sku}".`, {
      todo: 'Create one with "npx order-saga stock set".',
      ...problem,
    });
  }
  throw new CommandFailure(
    status === 503 ? EXIT.unreachable : EXIT.rejected,
    `The inventory service at ${inventory.url} returned ${status} and no stock record.`,
    { todo: status === 401 ? 'Check INVENTORY_TOKEN.' : adviceIn(json), ...problem },
  );
}

const adviceIn = ({ detail }: Body): string =>
  typeof detail === 'string' ? detail : 'Check INVENTORY_URL.';

/** Never a default address: that would change the stock of whichever service runs on this machine. */
async function inventoryOf(env: Environment): Promise<Service> {
  const config = isSet(env, 'INVENTORY_URL')
    ? parseConfig(env)
    : (await findLocalStack(env))?.config;
  if (config !== undefined) return config.inventory;
  throw usageError(
    'No inventory service is known.',
    'Set INVENTORY_URL and INVENTORY_TOKEN, or run this in the folder of "npx order-saga start".',
  );
}

async function send(
  service: Service,
  sku: string,
  onHand: number | undefined,
  interrupted: AbortSignal,
): Promise<ServiceResponse> {
  const path = `/stock/${encodeURIComponent(sku)}`;
  const call =
    onHand === undefined
      ? ({ method: 'GET', path } as const)
      : ({ method: 'PUT', path, body: { onHand } } as const);
  const timeout = AbortSignal.timeout(TIMEOUT_MS);
  try {
    return await callService(service, call, AbortSignal.any([interrupted, timeout]));
  } catch (error) {
    if (interrupted.aborted) throw new CommandFailure(EXIT.interrupted, 'Ended by ctrl-c.');
    const why = timeout.aborted ? 'timeout' : reasonOf(error);
    throw new CommandFailure(
      EXIT.unreachable,
      `The inventory service at ${service.url} does not respond: ${why}.`,
      {
        todo: 'Check INVENTORY_URL. The command is safe to repeat.',
      },
    );
  }
}
