import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';

/**
 * What the proxy does to traffic:
 *
 * - `cut` resets every connection.
 * - `stall` buffers all bytes and delivers them when it ends, like a network partition.
 * - `slow` delays every chunk.
 * - `lose-replies` delivers the request and resets the connection instead of the reply.
 * - `truncate` closes the connection in the middle of the reply.
 * - `swallow-requests` and `swallow-replies` silently discard one direction. The connections that lost bytes are reset
 *   when it ends.
 */
export type Disturbance =
  'cut' | 'stall' | 'slow' | 'lose-replies' | 'truncate' | 'swallow-requests' | 'swallow-replies';

/** A fault-injecting TCP proxy, shared by the hammer and the tests. */
export interface TcpProxy {
  readonly host: string;
  readonly port: number;
  /** Disturbs traffic until the returned function or `heal` is called. The newest disturbance applies. */
  readonly disturb: (disturbance: Disturbance) => () => void;
  /** Permanently stops forwarding on the open connections, without closing them. New connections work. */
  readonly silence: () => void;
  /** Resets every connection and stops listening, so that new connections are refused. */
  readonly close: () => Promise<void>;
  /** Ends every disturbance, and listens on the same port again if the proxy was closed. */
  readonly heal: () => Promise<void>;
}

/** 12 bytes: ends within the status line of HTTP and within the first message of anything else. */
const TRUNCATE_AT_BYTES = 12;

/** 300 ms each way: a call gets slow but still fits a one-second timeout. */
const SLOW_MS = 300;

interface ProxyOptions extends Partial<Pick<TcpProxy, 'host' | 'port'>> {
  /** The delay of `slow`, each way. */
  readonly slowMs?: number;
}

/** Starts a proxy to a port on the loopback address. By default it listens there too, on any free port. */
export async function openProxy(
  targetPort: number,
  { host = '127.0.0.1', port: wantedPort = 0, slowMs = SLOW_MS }: ProxyOptions = {},
): Promise<TcpProxy> {
  let imposed: readonly { readonly disturbance: Disturbance }[] = [];
  const current = (): Disturbance | undefined => imposed.at(-1)?.disturbance;
  const relays = new Set<Relay>();
  const impose = (disturbances: typeof imposed): void => {
    imposed = disturbances;
    for (const relay of relays) relay.update();
  };
  const server = createServer({ noDelay: true }, (client) => {
    if (current() === 'cut') reset(client);
    else
      relays.add(openRelay(client, targetPort, slowMs, current, (relay) => relays.delete(relay)));
  });
  await once(server.listen(wantedPort, host), 'listening');
  const { port } = server.address() as AddressInfo;
  return {
    host,
    port,
    disturb: (disturbance) => {
      const entry = { disturbance };
      impose([...imposed, entry]);
      return () => impose(imposed.filter((other) => other !== entry));
    },
    silence: () => {
      for (const relay of relays) relay.silence();
    },
    close: async () => {
      for (const relay of relays) relay.cut();
      await new Promise((resolve) => server.close(resolve));
    },
    heal: async () => {
      impose([]);
      if (!server.listening) await once(server.listen(port, host), 'listening');
    },
  };
}

/** One client connection and its counterpart to the target. */
interface Relay {
  readonly cut: () => void;
  readonly silence: () => void;
  /** Applies a change of the current disturbance. */
  readonly update: () => void;
}

function openRelay(
  client: Socket,
  targetPort: number,
  slowMs: number,
  current: () => Disturbance | undefined,
  onClose: (relay: Relay) => void,
): Relay {
  const target = connect({ port: targetPort, host: '127.0.0.1', noDelay: true });
  /** One queue, so that no chunk overtakes a delayed one. */
  const queue: { isDue: boolean; readonly deliver: () => void }[] = [];
  let isSilent = false;
  let swallowedBy: Disturbance | undefined;
  const relay: Relay = {
    cut: () => [client, target].forEach(reset),
    silence: () => void (isSilent = true),
    update: () => {
      const hasLostBytes = swallowedBy !== undefined && swallowedBy !== current();
      if (current() === 'cut' || hasLostBytes) relay.cut();
      else flush();
    },
  };
  forward(client, target, 'requests');
  forward(target, client, 'replies');
  return relay;

  function forward(from: Socket, to: Socket, direction: 'requests' | 'replies'): void {
    from.on('data', (chunk: Buffer) => {
      if (current() === `swallow-${direction}`) swallowedBy = current();
      else if (direction === 'replies' && current() === 'lose-replies') relay.cut();
      else if (direction === 'replies' && current() === 'truncate') {
        to.end(chunk.subarray(0, TRUNCATE_AT_BYTES), relay.cut);
      } else enqueue(() => to.writable && to.write(chunk));
    });
    from.on('close', () => {
      // Queued like data: a partition also hides that the peer is gone.
      enqueue(() => to.destroySoon());
      if (to.destroyed) onClose(relay);
    });
    from.on('error', () => undefined);
  }

  function enqueue(deliver: () => void): void {
    const entry = { isDue: false, deliver };
    queue.push(entry);
    const release = (): void => {
      entry.isDue = true;
      flush();
    };
    if (current() === 'slow') setTimeout(release, slowMs);
    else release();
  }

  function flush(): void {
    if (isSilent || current() === 'stall') return;
    while (queue[0]?.isDue === true) queue.shift()?.deliver();
  }
}

/** Sends a TCP reset if it can: Node cannot reset a socket that is still opening or already closing. */
function reset(socket: Socket): void {
  if (socket.readyState === 'open') socket.resetAndDestroy();
  else socket.destroy();
}
