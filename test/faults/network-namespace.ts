import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { atExit } from '../support/cleanup.ts';
import type { TcpProxy } from '../support/tcp-proxy.ts';
import { execute } from '../support/process.ts';
import { proxyTo } from '../support/proxy-to.ts';
import type { Rig } from './rig.ts';

/** A network link that can be cut silently. */
export interface SilentLink {
  /** Drops all packets without notifying either side, like a pulled cable. */
  readonly close: () => Promise<void>;
  readonly heal: () => Promise<void>;
  /** Removes the worker, the proxies and the namespace. */
  readonly remove: () => Promise<void>;
}

/**
 * Replaces the worker with one in its own network namespace, connected by a veth pair.
 *
 * @throws Error if network namespaces are unavailable. They need Linux, root and iproute2.
 */
export async function workerInNamespace(rig: Rig): Promise<SilentLink> {
  const id = `os${process.pid}`;
  const [ours, theirs] = [`${id}a`, `${id}b`];
  // Pick one of 16,384 /30 subnets by PID, so that concurrent test runs do not collide.
  const block = process.pid % 16_384;
  const address = (host: number): string =>
    `10.231.${Math.floor(block / 64)}.${(block % 64) * 4 + host}`;
  const ip = async (command: string): Promise<void> => {
    await execute('ip', command.split(' ')).catch((cause: unknown) => {
      const needs = 'Network namespaces need Linux, root and iproute2 ("apt-get install iproute2")';
      throw new Error(`${needs}; "ip ${command}" failed: ${String(cause)}`, { cause });
    });
  };
  await ip(`netns add ${id}`);
  // A link that is down loses its route. Without this one, retransmissions would leave by the machine's default route.
  const blackhole = `blackhole ${address(0)}/30 metric 1000`;
  const removeNamespace = atExit(() => {
    for (const command of [`link del ${ours}`, `route del ${blackhole}`, `netns del ${id}`])
      spawnSync('ip', command.split(' '));
  });
  const proxies: TcpProxy[] = [];
  const remove = async (): Promise<void> => {
    await worker?.kill();
    await Promise.all(proxies.map((proxy) => proxy.close()));
    removeNamespace();
  };
  let worker: Awaited<ReturnType<Rig['another']>> | undefined;
  try {
    await ip(`route add ${blackhole}`);
    await ip(`link add ${ours} type veth peer name ${theirs} netns ${id}`);
    await ip(`addr add ${address(1)}/30 dev ${ours}`);
    await ip(`link set ${ours} up`);
    await ip(`-n ${id} addr add ${address(2)}/30 dev ${theirs}`);
    await ip(`-n ${id} link set ${theirs} up`);
    // The worker serves its metrics on loopback.
    await ip(`-n ${id} link set lo up`);

    const link = async (port: number): Promise<TcpProxy> => {
      const proxy = await proxyTo(port, address(1));
      proxies.push(proxy);
      return proxy;
    };
    const [temporal, postgres, payment, inventory] = await Promise.all([
      link(rig.temporalServer.port),
      link(rig.databases.orders.port),
      link(rig.links['worker-payment'].port),
      link(rig.links['worker-inventory'].port),
    ]);
    const database = new URL(rig.databases.orders.url());
    database.host = `${postgres.host}:${postgres.port}`;
    worker = await rig.another('worker', {
      env: {
        TEMPORAL_ADDRESS: `${temporal.host}:${temporal.port}`,
        DATABASE_URL: database.href,
        PAYMENT_URL: `http://${payment.host}:${payment.port}`,
        INVENTORY_URL: `http://${inventory.host}:${inventory.port}`,
      },
      within: ['ip', 'netns', 'exec', id],
    });
    await rig.roles.worker.stop();
    await worker.start();
  } catch (error) {
    await remove();
    throw error;
  }
  return {
    close: async () => {
      await ip(`link set ${ours} down`);
      await assert.rejects(
        ip(`route get ${address(2)}`),
        'The worker’s address still has a route.',
      );
    },
    heal: () => ip(`link set ${ours} up`),
    remove,
  };
}
