/** Lets this process resolve public names and connect to public addresses, although no packet leaves loopback. */
import { createSocket } from 'node:dgram';
import dns from 'node:dns/promises';
import { once } from 'node:events';
import https from 'node:https';
import { syncBuiltinESMExports } from 'node:module';
import type { LookupFunction } from 'node:net';
import { mock } from 'node:test';
import { fixedLookup } from '../../src/webhooks/send.ts';

const HEADER_BYTES = 12;
const TYPE_A = 1;

/**
 * Each new `Resolver` asks a name server on loopback, and each HTTPS connection goes to its port on loopback.
 *
 * @param zone the IPv4 addresses of each name. The query for IPv6 addresses finds none.
 * @param ca the certificates to trust.
 */
export async function startStandInInternet(
  zone: Readonly<Record<string, readonly string[]>>,
  ca: Buffer[],
) {
  const nameServer = createSocket('udp4', (query, { port, address }) =>
    nameServer.send(respond(query, zone), port, address),
  );
  await once(nameServer.bind(0, '127.0.0.1'), 'listening');
  const { Resolver } = dns;
  dns.Resolver = class extends Resolver {
    constructor(...options: ConstructorParameters<typeof Resolver>) {
      super(...options);
      this.setServers([`127.0.0.1:${nameServer.address().port}`]);
    }
  };
  syncBuiltinESMExports();

  /** The addresses that connections would have used. */
  const dialed: unknown[] = [];
  const toLoopback =
    (lookup: LookupFunction | undefined): LookupFunction =>
    (hostname, options, done) => {
      lookup?.(hostname, { all: true }, (_error, addresses) => dialed.push(addresses));
      fixedLookup([{ address: '127.0.0.1', family: 4 }])(hostname, options, done);
    };
  const agent = new https.Agent();
  const connect = agent.createConnection.bind(agent);
  const connections = mock.method(
    https.Agent.prototype,
    'createConnection',
    (options: https.RequestOptions) =>
      connect({ ...options, ca, lookup: toLoopback(options.lookup) }),
  );

  return {
    dialed,
    stop(): void {
      connections.mock.restore();
      dns.Resolver = Resolver;
      syncBuiltinESMExports();
      nameServer.close();
    },
  };
}

/** Responds to a DNS query (RFC 1035, section 4.1). */
function respond(query: Buffer, zone: Readonly<Record<string, readonly string[]>>): Buffer {
  const labels: string[] = [];
  let at = HEADER_BYTES;
  for (; query[at] !== 0; at += query[at]! + 1)
    labels.push(query.toString('ascii', at + 1, at + 1 + query[at]!));
  const known = zone[labels.join('.').toLowerCase()];
  const addresses = query.readUInt16BE(at + 1) === TYPE_A ? (known ?? []) : [];
  const flags = known === undefined ? [0x81, 0x83] : [0x81, 0x80];
  return Buffer.from([
    ...query.subarray(0, 2),
    ...[...flags, 0, 1, 0, addresses.length, 0, 0, 0, 0],
    ...query.subarray(HEADER_BYTES, at + 5),
    // A pointer to the name, the type A, the class IN, no lifetime, and four bytes.
    ...addresses.flatMap((address) => [
      ...[0xc0, HEADER_BYTES, 0, TYPE_A, 0, 1, 0, 0, 0, 0, 0, 4],
      ...address.split('.').map(Number),
    ]),
  ]);
}
