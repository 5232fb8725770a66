import { parseConfig } from '../../platform/config.js';
import type { Environment, Service } from '../../platform/config.js';
import type { Stock } from '../../services/inventory/stock.js';
import { call, CallError, problemText } from '../api-client/http.js';
import type { Answer } from '../api-client/http.js';
import type { Context } from './api.js';
import { CommandFailure, EXIT } from './exit-codes.js';
import type { ExitCode } from './exit-codes.js';
import { findLocalStack, isSet } from './surroundings.js';

const TIMEOUT_MS = 15_000;

/** `stock get` and, with `onHand`, `stock set`. */
export async function stock(context: Context, sku: string, onHand?: number): Promise<ExitCode> {
  const { env, terminal } = context;
  const inventory = await inventoryOf(env);
  const answer = await send(inventory, sku, onHand, context.interrupted);
  const { status, json } = answer;
  if (status === 200 && typeof json['onHand'] === 'number') {
    const now = json as unknown as Stock;
    const text = `${sku}: ${now.onHand} on hand, ${now.reserved} reserved, ${now.available} available`;
    terminal.out(terminal.json ? JSON.stringify(json) : text);
    return EXIT.done;
  }
  const problem = 'type' in json ? { problem: json } : {};
  if (status === 404 && onHand === undefined) {
    throw new CommandFailure(EXIT.refused, `${inventory.url} has no stock record for "${sku}".`, {
      todo: 'Create one with "npx order-saga stock set".',
      ...problem,
    });
  }
  throw new CommandFailure(
    status === 503 ? EXIT.unreachable : EXIT.refused,
    `The inventory service at ${inventory.url} returned ${status} and no stock record.`,
    { todo: status === 401 ? 'Check INVENTORY_TOKEN.' : adviceIn(answer), ...problem },
  );
}

const adviceIn = (answer: Answer): string =>
  'title' in answer.json ? problemText(answer) : 'Check INVENTORY_URL.';

/** Never a default address: that would change the stock of whichever service runs on this machine. */
async function inventoryOf(env: Environment): Promise<Service> {
  const config = isSet(env, 'INVENTORY_URL')
    ? parseConfig(env)
    : (await findLocalStack(env))?.config;
  if (config !== undefined) return { url: config.inventoryUrl, token: config.inventoryToken };
  throw new CommandFailure(EXIT.usage, 'No inventory service is known.', {
    todo: 'Set INVENTORY_URL and INVENTORY_TOKEN, or run this in the folder of "npx order-saga start".',
  });
}

async function send(
  { url, token = '' }: Service,
  sku: string,
  onHand: number | undefined,
  interrupted: AbortSignal,
): Promise<Answer> {
  const late = AbortSignal.timeout(TIMEOUT_MS);
  try {
    return await call(`/stock/${encodeURIComponent(sku)}`, {
      base: url.replace(/\/+$/, ''),
      token,
      signal: AbortSignal.any([interrupted, late]),
      ...(onHand !== undefined && { method: 'PUT', body: { onHand } }),
    });
  } catch (error) {
    if (interrupted.aborted) throw new CommandFailure(EXIT.interrupted, 'Ended by ctrl-c.');
    if (!late.aborted && !(error instanceof CallError)) throw error;
    throw new CommandFailure(
      EXIT.unreachable,
      `The inventory service at ${url} does not respond.`,
      {
        todo: 'Check INVENTORY_URL. The command is safe to repeat.',
      },
    );
  }
}
