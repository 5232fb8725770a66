import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import type { EventEmitter } from 'node:events';
import { createServer } from 'node:net';

/**
 * The range is below the ephemeral ports (from 32768 on Linux, and 49152 in RFC 6335). An outgoing connection could
 * take an ephemeral port before the server binds it.
 */
const LOWEST_PORT = 15_000;
const HIGHEST_PORT = 32_000;

/**
 * Returns a TCP port that is free now. The caller should still check that its own server responds there.
 *
 * This process holds the UDP port with the same number until it exits, so no other caller in any process gets it.
 */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = randomInt(LOWEST_PORT, HIGHEST_PORT + 1);
    const hold = createSocket('udp4').unref();
    if (await canListen(hold, () => hold.bind({ port, address: '127.0.0.1', exclusive: true }))) {
      const server = createServer();
      const isFree = await canListen(server, () => server.listen(port, '127.0.0.1'));
      await new Promise((resolve) => server.close(resolve));
      if (isFree) return port;
    }
    hold.close();
  }
}

async function canListen(socket: EventEmitter, listen: () => void): Promise<boolean> {
  const listening = once(socket, 'listening');
  listen();
  try {
    await listening;
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return false;
    throw error;
  }
}
