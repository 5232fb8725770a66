import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http2';
import type { ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { until } from '../support/until.ts';
import { startApi } from './stack.ts';

describe('/readyz', () => {
  for (const code of [7, 16]) {
    it(`names the credentials if Temporal returns the gRPC code ${code}`, async () => {
      const rejection = { ':status': 200, 'content-type': 'application/grpc', 'grpc-status': code };
      const server = createServer().on('stream', (stream) =>
        (stream as ServerHttp2Stream).resume().respond(rejection, { endStream: true }),
      );
      await once(server.listen(0, '127.0.0.1'), 'listening');
      const api = await startApi({
        temporalAddress: `127.0.0.1:${(server.address() as AddressInfo).port}`,
      });
      try {
        let detail = '';
        await until(async () => {
          const { checks } = (await api.app.inject('/readyz')).json<{
            checks: { detail: string }[];
          }>();
          detail = checks[1]!.detail;
          return !detail.startsWith('no response');
        });

        assert.equal(detail, 'Temporal rejects the credentials');
      } finally {
        await api.stop();
        server.close();
      }
    });
  }
});
