import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { isDemo } from '../../platform/downstream/charges.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { Problem } from '../../platform/http/problem.ts';
import { PROTOCOL_PROBLEMS } from '../../platform/http/protocol-problems.ts';
import { NoQuery } from '../schemas/common.ts';
import type { RouteContext } from './context.ts';

/** Where `npm run build` puts the page. The relative path works from both `src` and `dist`. */
const FOLDER = new URL('../../../dist/desk/', import.meta.url);

/** The only files that are served. A request's path never becomes a file path. */
const FILES: Readonly<Record<string, { readonly file: string; readonly type: string }>> = {
  '/': { file: 'index.html', type: 'text/html; charset=utf-8' },
  '/desk/desk.js': { file: 'desk.js', type: 'text/javascript; charset=utf-8' },
  '/desk/desk.css': { file: 'desk.css', type: 'text/css; charset=utf-8' },
  '/desk/icon.svg': { file: 'icon.svg', type: 'image/svg+xml' },
};

interface Asset {
  readonly body: Buffer;
  readonly digest: string;
}

/** The support console, a page at `/`. It holds no data and no token: it calls the API as any client does. */
export function addConsoleRoutes(app: HttpApp, { config, addressOf }: RouteContext): void {
  // The playground needs the fault routes, which exist only with FAULTS=on.
  app.get(
    '/desk/settings',
    { config: { access: 'public', noStore: true }, schema: { hide: true } },
    () => ({ playground: config.faults }),
  );

  // Only the payment service knows: the API's own PAYMENT_PROVIDER may differ from it.
  app.get(
    '/desk/payments',
    {
      config: { access: 'anyone', spansTenants: false },
      schema: { querystring: NoQuery, hide: true },
    },
    async () => ({ demo: await isDemo(config.payment).catch(() => null) }),
  );

  for (const [url, { file, type }] of Object.entries(FILES)) {
    let reading: Promise<Asset> | undefined;
    app.get(
      url,
      { config: { access: 'public' }, schema: { hide: true } },
      async (request, reply) => {
        reading ??= readAsset(file);
        const asset = await reading.catch((cause: unknown) => {
          reading = undefined;
          throw new Problem(PROTOCOL_PROBLEMS['not-found'], {
            detail: 'The support console is not built: run npm run build.',
            cause,
          });
        });
        // The page's links depend on the prefix.
        const etag = `"${asset.digest}${addressOf(request).prefix}"`;
        return sendAsset(request, reply, { body: asset.body, etag, type });
      },
    );
  }
}

async function readAsset(file: string): Promise<Asset> {
  const body = await readFile(new URL(file, FOLDER));
  return { body, digest: createHash('sha256').update(body).digest('base64url') };
}

function sendAsset(
  request: FastifyRequest,
  reply: FastifyReply,
  { body, etag, type }: { readonly body: Buffer; readonly etag: string; readonly type: string },
): FastifyReply {
  // The browser revalidates each time, so that the page and its script come from the same release.
  void reply.headers({ 'cache-control': 'no-cache', etag });
  const isKnown = request.headers['if-none-match']?.includes(etag) === true;
  return isKnown ? reply.code(304).send() : reply.type(type).send(body);
}
