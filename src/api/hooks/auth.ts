import { createHash, timingSafeEqual } from 'node:crypto';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { TokenLimits } from '../../platform/tokens/client-store.ts';
import { ConfigError } from '../../platform/config/config.ts';
import type { Credential } from '../../platform/config/config.ts';
import { unauthorized } from '../../platform/http/bearer-token.ts';
import { isFromOutside } from '../../platform/http/local-host.ts';
import { Problem } from '../../platform/http/problem.ts';
import { PROTOCOL_PROBLEMS } from '../../platform/http/protocol-problems.ts';
import { rawValues } from '../../platform/http/well-formed.ts';
import { DEMO_TOKENS } from '../../platform/config/demo-tokens.ts';
import type { RateLimits } from './rate-limits.ts';
import type { StoredTokens } from './stored-tokens.ts';

const DEMO_TOKEN_DETAIL =
  'This demo token is public, so it works only at local addresses, and not through a proxy. Set your own tokens ' +
  'in API_KEYS and OPERATOR_KEYS, or create them with "npx order-saga clients".';

/** The owner of a token. A token from the environment may belong to both a tenant and an operator. */
interface Bearer {
  readonly tenant?: string | undefined;
  readonly operator?: string | undefined;
  readonly limits?: TokenLimits;
}

export interface Authentication {
  /** An `onRequest` hook, so it runs before the body is read. @throws Problem `unauthorized` or `forbidden`. */
  readonly requireTenant: (request: FastifyRequest, reply: FastifyReply) => Promise<void>;
  /** The same for operators. */
  readonly requireOperator: (request: FastifyRequest, reply: FastifyReply) => Promise<void>;
  /** The same for tenants and operators. */
  readonly requireAnyone: (request: FastifyRequest, reply: FastifyReply) => Promise<void>;
  /** The operator who sent the request, or undefined if a tenant did. */
  readonly operatorOf: (request: FastifyRequest) => string | undefined;
  /** The owner of the request's token, even after a 403. Undefined if the token is missing or unknown. */
  readonly bearerOf: (request: FastifyRequest) => Bearer | undefined;
  /** The tenant who sent the request. Only the token determines it. */
  readonly tenantOf: (request: FastifyRequest) => string;
  /** The only tenant whose orders the request may reach. Undefined for an operator of all tenants. */
  readonly reachOf: (request: FastifyRequest) => string | undefined;
}

export interface AuthenticationDependencies {
  readonly apiKeys: readonly Credential[];
  readonly operatorKeys: readonly Credential[];
  readonly storedTokens: StoredTokens;
  readonly limits: RateLimits;
}

/**
 * Identifies tenants and operators by their bearer tokens. It checks the environment's tokens first, then those in
 * Postgres. Each request counts against a rate limit: by client if the token is valid, and otherwise by address.
 *
 * @throws ConfigError if two tenants or two operators have the same token.
 */
export function createAuthentication(dependencies: AuthenticationDependencies): Authentication {
  const { storedTokens, limits } = dependencies;
  const tenants = digested(dependencies.apiKeys, 'API_KEYS');
  const operators = digested(dependencies.operatorKeys, 'OPERATOR_KEYS');
  const bearers = new WeakMap<FastifyRequest, Bearer>();
  const tenantOfRequest = new WeakMap<FastifyRequest, string>();
  const operatorOfRequest = new WeakMap<FastifyRequest, string>();

  const findBearer = async (request: FastifyRequest): Promise<Bearer> => {
    const token = tokenOf(request);
    if (token === undefined) return {};
    const digest = sha256(token);
    const tenant = nameOf(tenants, digest);
    const operator = nameOf(operators, digest);
    if (tenant !== undefined || operator !== undefined) {
      if (!DEMO_TOKENS.has(token) || !isFromOutside(request)) return { tenant, operator };
      limits.countUnknown(request);
      throw unauthorized(DEMO_TOKEN_DETAIL);
    }
    const stored = await storedTokens.find(digest.toString('hex'), () =>
      limits.checkUnknown(request),
    );
    if (stored === undefined) return {};
    const { kind, name, ...own } = stored;
    return { [kind]: name, ...(Object.keys(own).length > 0 && { limits: own }) };
  };

  const require = (access: 'tenant' | 'operator' | 'anyone') => {
    return async (request: FastifyRequest): Promise<void> => {
      const bearer = await findBearer(request);
      const { tenant, operator } = bearer;
      if (tenant === undefined && operator === undefined) {
        limits.countUnknown(request);
        throw unauthorized();
      }
      bearers.set(request, bearer);
      limits.countKnown(request, `${tenant ?? ''}:${operator ?? ''}`);
      if (tenant !== undefined && access !== 'operator') tenantOfRequest.set(request, tenant);
      else if (operator !== undefined && access !== 'tenant')
        operatorOfRequest.set(request, operator);
      else throw forbidden();
      if (bearer.limits !== undefined) enforceLimits(request, bearer.limits);
    };
  };
  const tenantOf = (request: FastifyRequest): string => {
    const tenant = tenantOfRequest.get(request);
    if (tenant === undefined) throw new TypeError('This route does not require a tenant.');
    return tenant;
  };
  return {
    requireTenant: require('tenant'),
    requireOperator: require('operator'),
    requireAnyone: require('anyone'),
    bearerOf: (request) => bearers.get(request),
    operatorOf: (request) => operatorOfRequest.get(request),
    tenantOf,
    reachOf: (request) =>
      operatorOfRequest.has(request) ? bearers.get(request)?.limits?.tenant : tenantOf(request),
  };
}

function enforceLimits({ routeOptions }: FastifyRequest, { tenant, readOnly }: TokenLimits): void {
  const { writes = true, spansTenants = true } = routeOptions.config;
  if (readOnly && writes) throw forbidden('This token is read-only.');
  if (tenant !== undefined && spansTenants)
    throw forbidden(`This token is limited to the tenant "${tenant}", and this route is not.`);
}

interface DigestedCredential {
  readonly name: string;
  readonly digest: Buffer;
}

function digested(credentials: readonly Credential[], variable: string): DigestedCredential[] {
  const names = new Map<string, string>();
  return credentials.map(({ name, token }) => {
    const other = names.get(token);
    if (other !== undefined && other !== name) {
      throw new ConfigError([`${variable}: "${other}" and "${name}" have the same token.`]);
    }
    names.set(token, name);
    return { name, digest: sha256(token) };
  });
}

function tokenOf({ raw, headers }: FastifyRequest): string | undefined {
  const token = /^Bearer +([\x21-\x7e]+)$/i.exec(headers.authorization ?? '')?.[1];
  // With two headers, Node reads the first and a proxy may read the last, so neither counts.
  return rawValues(raw, 'authorization').length > 1 ? undefined : token;
}

/** Compares whole digests and never stops early, so the timing does not reveal how close a guess was. */
function nameOf(known: readonly DigestedCredential[], digest: Buffer): string | undefined {
  let found: string | undefined;
  for (const credential of known) {
    if (timingSafeEqual(credential.digest, digest)) found = credential.name;
  }
  return found;
}

const sha256 = (text: string): Buffer => createHash('sha256').update(text, 'utf8').digest();

const forbidden = (detail?: string): Problem =>
  new Problem(PROTOCOL_PROBLEMS.forbidden, { ...(detail && { detail }) });
