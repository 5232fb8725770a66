/** Installs stripe-mock and localstripe into .cache, and runs them on loopback. They need Go and Python. */
import { existsSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { freePort } from '../../../../src/platform/http/free-port.ts';
import { ROOT } from '../../../support/build.ts';
import { startServer } from '../../../support/local-server.ts';
import { execute, startProcess } from '../../../support/process.ts';
import { until } from '../../../support/until.ts';

export interface StandIn {
  readonly url: string;
  readonly secretKey: string;
  readonly stop: () => Promise<void>;
}

const CACHE = join(ROOT, '.cache/stripe');

export async function startStripeMock(): Promise<StandIn> {
  const program = join(CACHE, 'bin/stripe-mock');
  if (!existsSync(program)) {
    const env = { ...process.env, GOBIN: join(CACHE, 'bin') };
    await execute('go', ['install', 'github.com/stripe/stripe-mock@v0.208.0'], { env });
  }
  const port = await freePort();
  return start(port, program, ['-http-addr', `127.0.0.1:${port}`, '-https-addr', '127.0.0.1:0']);
}

/**
 * Its URL is that of a proxy, which removes the valid parameters that localstripe rejects. The proxy also answers for
 * the routes that localstripe lacks, such as disputes, with an error in Stripe's form.
 */
export async function startLocalstripe(): Promise<StandIn> {
  const venv = join(CACHE, 'venv');
  if (!existsSync(join(venv, 'bin/localstripe'))) {
    await execute('python3', ['-m', 'venv', venv]);
    await execute(join(venv, 'bin/pip'), ['install', 'localstripe==1.15.10']);
  }
  const port = await freePort();
  // Its own command listens on all interfaces, and keeps its data in /tmp.
  const script = `from localstripe import server as s; s.store.dump_to_disk = lambda: 0; s.web.run_app(s.app, host='127.0.0.1', port=${port})`;
  const localstripe = await start(port, join(venv, 'bin/python'), ['-c', script]);
  const proxy = await startServer((incoming, response) => {
    void text(incoming).then((form) => {
      const fields = form.split('&');
      const body = fields
        .filter((field) => !/^(?:allowed_payment_method_types|return_url|description)/.test(field))
        .join('&');
      const { method, url: path } = incoming;
      const headers = { ...incoming.headers, 'content-length': Buffer.byteLength(body) };
      request({ host: '127.0.0.1', port, method, path, headers }, (reply) => {
        if (reply.statusCode === 404 && !reply.headers['content-type']?.includes('json')) {
          reply.resume();
          const error = { type: 'invalid_request_error', message: 'Unrecognized request URL.' };
          response.writeHead(404).end(JSON.stringify({ error }));
        } else reply.pipe(response.writeHead(reply.statusCode!, reply.headers));
      })
        .on('error', () => response.destroy())
        .end(body);
    });
  });
  const stop = (): Promise<void> => {
    proxy.close();
    return localstripe.stop();
  };
  return { ...localstripe, url: proxy.url, stop };
}

async function start(port: number, program: string, args: readonly string[]): Promise<StandIn> {
  const url = `http://127.0.0.1:${port}`;
  const { pid, exitCode } = startProcess(program, args, {});
  const stop = async (): Promise<void> => {
    process.kill(pid, 'SIGKILL');
    await exitCode;
  };
  await until(() => fetch(url).then(Boolean, () => false));
  return { url, secretKey: 'sk_test_123', stop };
}
