import helmet from 'helmet';
import type { HttpApp } from '../../platform/http/app.js';

/**
 * What a browser may do with our pages: run scripts and styles from files of this address, talk to it, and
 * nothing else; nothing inline, nothing from elsewhere, no frame round it. Of data, which is no page, it may
 * not even guess that it is one.
 */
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

/** Adds the headers that keep browsers from being turned against our pages to every answer. */
export function protectPages(app: HttpApp): void {
  // Not @fastify/helmet, which parses these options again for each request.
  const protect = helmet({
    // Not "upgrade-insecure-requests", which is among its defaults: `npm start` serves plain HTTP.
    contentSecurityPolicy: { useDefaults: false, directives: CONTENT_SECURITY_POLICY },
    // A matter of who ends TLS, which is not us; said here it would also hold for their other services.
    strictTransportSecurity: false,
    frameguard: { action: 'deny' },
  });
  app.addHook('onRequest', (request, reply, done) => protect(request.raw, reply.raw, () => done()));
}
