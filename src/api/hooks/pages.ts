import helmet from 'helmet';
import type { HttpApp } from '../../platform/http/app.ts';

/** Pages may load files from this origin and call it. Inline code, other origins and framing are blocked. */
const CONTENT_SECURITY_POLICY = {
  'default-src': ["'none'"],
  'script-src': ["'self'"],
  'style-src': ["'self'"],
  'img-src': ["'self'", 'data:'],
  'font-src': ["'self'"],
  'connect-src': ["'self'"],
  // Forms are sent by scripts.
  'form-action': ["'none'"],
  'base-uri': ["'none'"],
  'frame-ancestors': ["'none'"],
};

/** Adds the browser security headers to every response. */
export function protectPages(app: HttpApp): void {
  // This calls helmet directly, because @fastify/helmet parses these options again for each request.
  const protect = helmet({
    // Helmet's defaults include "upgrade-insecure-requests", and `npm start` serves plain HTTP.
    contentSecurityPolicy: { useDefaults: false, directives: CONTENT_SECURITY_POLICY },
    // HSTS belongs to the proxy that terminates TLS. Set here, it would also apply to the host's other services.
    strictTransportSecurity: false,
    frameguard: { action: 'deny' },
  });
  app.addHook('onRequest', (request, reply, done) => protect(request.raw, reply.raw, () => done()));
}
