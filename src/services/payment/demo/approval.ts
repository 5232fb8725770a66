/** The routes on which a customer approves or declines a pending demo payment. They stand in for a bank's 3-D Secure. */
import type { FastifyReply } from 'fastify';
import type pg from 'pg';
import { Type } from 'typebox';
import type { Static } from 'typebox';
import type { HttpApp } from '../../../platform/http/app.ts';
import { Problem } from '../../../platform/http/problem.ts';
import { PROTOCOL_PROBLEMS } from '../../../platform/http/protocol-problems.ts';
import type { ServiceDeps } from '../../service-app.ts';
import { approvalPage } from './approval-page.ts';
import { chargeKeyOfToken, readCharge } from './reads.ts';
import type { StoredCharge } from './reads.ts';
import { settlePending, withCharge } from './tables.ts';

export const approvalPath = (token: string): string => `/approvals/${token}`;
export const APPROVAL_ROUTE = approvalPath(':token');

const Form = Type.Object({ result: Type.Enum(['approve', 'decline']) });
type Form = Static<typeof Form>;

interface Route {
  readonly Params: { readonly token: string };
}

/**
 * The URL is the customer's only credential, so it must not reach a cache or the shop's `Referer`.
 * The policy has no `form-action`, because browsers apply that to the redirect to the shop too.
 */
const HEADERS = {
  'cache-control': 'no-store',
  'referrer-policy': 'no-referrer',
  'content-security-policy':
    "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
};

export function addApprovalRoutes(app: HttpApp, { pool, notify }: ServiceDeps): void {
  // A scope of its own, so that no other route reads forms.
  void app.register((scope, _options, done) => {
    scope.addContentTypeParser<string>(
      'application/x-www-form-urlencoded',
      { parseAs: 'string', bodyLimit: 1_024 },
      (_request, text, parsed) => parsed(null, Object.fromEntries(new URLSearchParams(text))),
    );

    scope.get<Route>(APPROVAL_ROUTE, async (request, reply) =>
      sendPage(reply, await findCharge(pool, request.params.token)),
    );

    const options = { schema: { body: Form } };
    scope.post<Route & { Body: Form }>(APPROVAL_ROUTE, options, async (request, reply) => {
      const { token } = request.params;
      await decide(pool, (await findCharge(pool, token)).chargeKey, request.body);
      const charge = await findCharge(pool, token);
      await notify?.(charge.orderId);
      const shopUrl = shopUrlOf(charge);
      if (shopUrl === undefined) return sendPage(reply, charge);
      return reply.headers(HEADERS).redirect(shopUrl, 303);
    });
    done();
  });
}

/** Schemes that run code or open local content. Any other one may belong to an app. */
const UNSAFE_SCHEME = /^(?:javascript|vbscript|data|blob|file|filesystem|about|view-source):$/;

/** The order's return URL with `orderId` appended, unless it has one. The shop's own query keeps its encoding. */
function shopUrlOf({ returnUrl, orderId }: StoredCharge): string | undefined {
  const url = URL.parse(returnUrl ?? '');
  if (url === null || UNSAFE_SCHEME.test(url.protocol)) return undefined;
  if (url.searchParams.has('orderId')) return url.href;
  url.search += `${url.search && '&'}orderId=${encodeURIComponent(orderId)}`;
  return url.href;
}

/** Only the first decision counts, and only if the payment has not been cancelled. */
function decide(pool: pg.Pool, chargeKey: string, { result }: Form): Promise<void> {
  return withCharge(pool, chargeKey, undefined, async (tx, charge) => {
    if (charge?.state === 'pending') await settlePending(tx, charge, result === 'approve');
  });
}

async function findCharge(pool: pg.Pool, token: string): Promise<StoredCharge> {
  const key = /^[\w-]+$/.test(token) ? await chargeKeyOfToken(pool, token) : undefined;
  const charge = key === undefined ? undefined : await readCharge(pool, key);
  if (charge === undefined) throw new Problem(PROTOCOL_PROBLEMS['not-found']);
  return charge;
}

const sendPage = (reply: FastifyReply, charge: StoredCharge): FastifyReply =>
  reply
    .headers(HEADERS)
    .type('text/html; charset=utf-8')
    .send(approvalPage(charge, shopUrlOf(charge)));
