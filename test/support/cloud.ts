import { once } from 'node:events';
import { connect, constants, createServer } from 'node:http2';
import type { ServerHttp2Session, ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';

/** Temporal Cloud's response to every call of the operator service. */
const REJECTION = {
  ':status': 200,
  'content-type': 'application/grpc',
  'grpc-status': '7',
  'grpc-message': 'Request unauthorized.',
};

/** Stands in for Temporal Cloud: a proxy to a real server that rejects calls of the operator service. */
export async function startCloudProxy(address: string) {
  const upstream = connect(`http://${address}`);
  const sessions = new Set<ServerHttp2Session>();
  const server = createServer();
  /** The method of each call, such as `DescribeTaskQueue`. */
  const calls: string[] = [];
  server.on('session', (session) => {
    sessions.add(session);
    session.on('close', () => sessions.delete(session));
  });
  server.on('stream', (opened, headers) => {
    const stream = opened as ServerHttp2Stream;
    calls.push(headers[':path']?.split('/').at(-1) ?? '');
    if (headers[':path']?.startsWith('/temporal.api.operatorservice.') === true) {
      stream.respond(REJECTION, { endStream: true });
      return;
    }
    const call = upstream.request({ ...headers, ':authority': address });
    call.on('response', (response, flags) => {
      // A gRPC error consists only of headers.
      if ((flags & constants.NGHTTP2_FLAG_END_STREAM) !== 0) {
        stream.respond(response, { endStream: true });
        return;
      }
      stream.respond(response, { waitForTrailers: true });
      let trailers: object = {};
      call.on('trailers', (sent: object) => void (trailers = sent));
      stream.on('wantTrailers', () => stream.sendTrailers({ ...trailers }));
      call.pipe(stream);
    });
    stream.pipe(call);
    stream.on('error', () => call.close());
    call.on('error', () => stream.close());
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    calls,
    close: (): void => {
      server.close();
      for (const session of sessions) session.destroy();
      upstream.destroy();
    },
  };
}
