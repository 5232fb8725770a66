import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import type { EventEmitter } from 'node:events';
import { createServer } from 'node:net';

/**
 * Below the ports that systems give to outgoing connections (Linux from 32768, RFC 6335 from 49152): a port from there
 * is taken now and then between the moment it was found free and the moment its server binds it.
 */
const LOWEST_PORT = 15_000;
const HIGHEST_PORT = 32_000;

/**
 * A port that is free now; who uses it checks that its own server answers there.
 *
 * No other caller gets it, of whatever process, for as long as this one lives: it holds the port's namesake in UDP.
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
