import { isGrpcServiceError } from '@temporalio/client';
import type { ConnectionLike } from '@temporalio/client';
import proto from '@temporalio/proto';
import type { FastifyBaseLogger } from 'fastify';
import { ORDER_ID_ATTRIBUTE, ORDER_STATUS_ATTRIBUTE } from '../../domain/order.ts';
import { withinTimeLimit } from '../../saga/internal/temporal.ts';
import { keepTrying } from '../../util/keep-trying.ts';

/** The server rejects a workflow start that has an unregistered search attribute. */
export const SEARCH_ATTRIBUTES = [ORDER_ID_ATTRIBUTE, ORDER_STATUS_ATTRIBUTE] as const;

const { INDEXED_VALUE_TYPE_KEYWORD } = proto.temporal.api.enums.v1.IndexedValueType;

/** Includes the time to connect, for the first call. */
const CALL_TIMEOUT_MS = 5_000;

/** gRPC's ALREADY_EXISTS: another process registered them first. */
const ALREADY_EXISTS: ReadonlySet<number> = new Set([6]);

/** gRPC's PERMISSION_DENIED, UNIMPLEMENTED and UNAUTHENTICATED. A retry cannot succeed. */
const DENIED: ReadonlySet<number> = new Set([7, 12, 16]);

/** gRPC's INVALID_ARGUMENT: the query names a search attribute that the namespace lacks. */
const NOT_SEARCHABLE: ReadonlySet<number> = new Set([3]);

const isDenied = (error: unknown): boolean => isGrpcServiceError(error) && DENIED.has(error.code);

/** The command that an operator runs if a process may not register search attributes. */
export function registerCommand(namespace: string): string {
  const own = SEARCH_ATTRIBUTES.map((name) => `--name ${name} --type Keyword`).join(' ');
  const cloud = SEARCH_ATTRIBUTES.map((name) => `--search-attribute ${name}=Keyword`).join(' ');
  return (
    `temporal operator search-attribute create --namespace ${namespace} ${own}` +
    ` (on Temporal Cloud: tcld namespace search-attributes add --namespace ${namespace} ${cloud})`
  );
}

/**
 * Lists the app's search attributes that the namespace lacks.
 *
 * @throws Error if one exists with another type, which an operator has to fix.
 */
export async function missingSearchAttributes(
  connection: ConnectionLike,
  namespace: string,
): Promise<readonly string[]> {
  let customAttributes: Readonly<Record<string, unknown>>;
  try {
    ({ customAttributes } = await connection.operatorService.listSearchAttributes({ namespace }));
  } catch (error) {
    if (!isDenied(error)) throw error;
    return unsearchable(connection, namespace);
  }
  for (const name of SEARCH_ATTRIBUTES) {
    const type = customAttributes[name];
    if (type !== undefined && type !== INDEXED_VALUE_TYPE_KEYWORD) {
      throw new Error(`The search attribute ${name} exists, but not with the type Keyword.`);
    }
  }
  return SEARCH_ATTRIBUTES.filter((name) => customAttributes[name] === undefined);
}

/**
 * Finds the missing attributes with one query each, because Temporal Cloud denies all access to its operator service.
 */
async function unsearchable(
  connection: ConnectionLike,
  namespace: string,
): Promise<readonly string[]> {
  const isMissing = async (name: string): Promise<boolean> => {
    try {
      const query = `${name} = 'none'`;
      await connection.workflowService.countWorkflowExecutions({ namespace, query });
      return false;
    } catch (error) {
      if (isGrpcServiceError(error) && NOT_SEARCHABLE.has(error.code)) return true;
      throw error;
    }
  };
  const missing = await Promise.all(SEARCH_ATTRIBUTES.map(isMissing));
  return SEARCH_ATTRIBUTES.filter((_name, index) => missing[index]);
}

/**
 * Registers the missing search attributes. Safe when several processes start at once.
 *
 * A server on Postgres caches them for up to a minute, so it may still reject a workflow start after this returns.
 */
export async function registerSearchAttributes(
  connection: ConnectionLike,
  namespace: string,
): Promise<void> {
  await withinTimeLimit(connection, CALL_TIMEOUT_MS, async () => {
    const missing = await missingSearchAttributes(connection, namespace);
    if (missing.length === 0) return;
    const searchAttributes = Object.fromEntries(
      missing.map((name) => [name, INDEXED_VALUE_TYPE_KEYWORD]),
    );
    try {
      await connection.operatorService.addSearchAttributes({ namespace, searchAttributes });
    } catch (error) {
      if (!(isGrpcServiceError(error) && ALREADY_EXISTS.has(error.code))) throw error;
    }
  });
}

/**
 * Retries the registration until it succeeds, while the process continues to start. If permission is denied, it logs
 * the command to run and stops.
 */
export async function keepRegistering(
  connection: ConnectionLike,
  namespace: string,
  logger: Pick<FastifyBaseLogger, 'warn' | 'error'>,
  signal: AbortSignal,
): Promise<void> {
  const register = (): Promise<void> =>
    registerSearchAttributes(connection, namespace).catch((err: unknown) => {
      if (!isDenied(err)) throw err;
      const command = registerCommand(namespace);
      logger.error({ err }, `not permitted to register the search attributes; run: ${command}`);
    });
  await keepTrying('register the search attributes', register, logger, signal);
}
