import type pg from 'pg';
import { findStack } from '../../launcher/stack-file.ts';
import { createClientStore, TOKEN_ID_DIGITS } from '../../platform/tokens/client-store.ts';
import type { Client, ClientToken } from '../../platform/tokens/client-store.ts';
import type { Config } from '../../platform/config/config.ts';
import { commandPool, isDatabaseUnavailable, isNotMigrated } from '../../platform/postgres/pool.ts';
import { digestOfToken, mintToken } from '../../platform/tokens/tokens.ts';
import { reasonOf } from '../../util/reason-of.ts';
import { standaloneConfig } from '../command.ts';
import type { Context } from '../command.ts';
import { CommandFailure, EXIT } from '../exit-codes.ts';
import type { ExitCode } from '../exit-codes.ts';
import { table } from '../terminal.ts';
import type { Terminal } from '../terminal.ts';
import { USES } from '../used-settings.ts';

export type ClientsRequest =
  | { readonly name: 'list'; readonly all: boolean }
  | { readonly name: 'add'; readonly client: Client }
  | { readonly name: 'rotate'; readonly client: Client; readonly overlapSeconds: number }
  | { readonly name: 'revoke'; readonly client: Client; readonly tokenId: string | undefined };

/** `clients`: manages the API's tenants and operators in Postgres. Every failure exits with 1. */
export async function clients(
  { env, terminal }: Context,
  request: ClientsRequest,
): Promise<ExitCode> {
  const config = standaloneConfig(env, USES.database);
  try {
    const pool = commandPool('clients', await databaseUrl(config));
    await execute(terminal, pool, request).finally(() => pool.end());
    return EXIT.done;
  } catch (error) {
    throw new CommandFailure(EXIT.failed, messageOf(error));
  }
}

async function databaseUrl({ databaseUrl, dataDir }: Config): Promise<string> {
  const url = databaseUrl ?? (await findStack(dataDir))?.env['DATABASE_URL'];
  if (url !== undefined) return url;
  throw new Error(
    `No stack runs on ${dataDir}. Start one here with "npx order-saga start", or set DATABASE_URL.`,
  );
}

function messageOf(error: unknown): string {
  if (isNotMigrated(error))
    return 'The database is not migrated: run "npx order-saga migrate" first.';
  const reason = reasonOf(error);
  return isDatabaseUnavailable(error) ? `Postgres is unreachable: ${reason}` : reason;
}

async function execute(terminal: Terminal, pool: pg.Pool, request: ClientsRequest): Promise<void> {
  const store = createClientStore(pool);
  if (request.name === 'list') {
    const tokens = (await store.list()).filter(({ isGood }) => isGood || request.all);
    showList(terminal, tokens);
    return;
  }
  const { client } = request;
  if (request.name === 'revoke') {
    const revoked = await store.revoke(client, request.tokenId);
    if (revoked === 0) throw new Error(`There is no ${labelOf(client)} with such a token.`);
    if (terminal.json) terminal.out(JSON.stringify({ ...client, revoked }));
    else terminal.note(`${labelOf(client)}: ${revoked} token(s) revoked.`);
    return;
  }
  const token = mintToken();
  if (request.name === 'add') {
    if (!(await store.add(client, digestOfToken(token)))) {
      throw new Error(`${labelOf(client)} already exists. Rotate its token, or revoke it first.`);
    }
    showToken(terminal, client, token, 'Save it: it is not shown again.');
    return;
  }
  const { overlapSeconds } = request;
  if (!(await store.rotate(client, digestOfToken(token), overlapSeconds))) {
    throw new Error(`There is no ${labelOf(client)}.`);
  }
  const when = overlapSeconds === 0 ? 'at once' : `in ${overlapSeconds} s`;
  showToken(
    terminal,
    (await store.find(digestOfToken(token))) ?? client,
    token,
    `Save it. The old tokens expire ${when}.`,
  );
}

const labelOf = ({ kind, name }: Client): string => `${kind} "${name}"`;

const limitsText = ({ tenant, readOnly }: Client): string =>
  [tenant && `tenant ${tenant}`, readOnly && 'read-only'].filter(Boolean).join(', ');

function showToken(
  { json, out, note }: Terminal,
  client: Client,
  token: string,
  hint: string,
): void {
  const tokenId = digestOfToken(token).slice(0, TOKEN_ID_DIGITS);
  out(json ? JSON.stringify({ ...client, tokenId, token }) : token);
  const label = [labelOf(client), limitsText(client)].filter(Boolean).join(', ');
  if (!json) note(`The token of ${label}, id ${tokenId}. ${hint}`);
}

function showList({ json, out, note }: Terminal, tokens: readonly ClientToken[]): void {
  const rows = tokens.map((token) => [
    token.kind,
    token.name,
    token.id,
    token.createdAt.toISOString(),
    token.expiresAt?.toISOString() ?? '-',
    limitsText(token),
  ]);
  if (json) out(JSON.stringify(tokens));
  else if (rows.length === 0) note('There are no clients.');
  else out(table([['KIND', 'NAME', 'TOKEN ID', 'CREATED', 'ENDS', 'LIMITS'], ...rows]).join('\n'));
}
