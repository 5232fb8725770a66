import { connect, createServer } from 'node:net';
import { freePort } from '../platform/http/free-port.ts';

export interface WantedPort {
  /** The environment variable that sets it. */
  readonly variable: string;
  readonly host: string;
  readonly port: number;
}

/** A free port for each server of a stack, by the variable that sets it. */
export async function freeStackPorts(): Promise<Record<string, string>> {
  const ports: Record<string, string> = {};
  const names = ['PORT', 'PAYMENT_PORT', 'INVENTORY_PORT'];
  names.push('TEMPORAL_PORT', 'TEMPORAL_UI_PORT', 'POSTGRES_PORT');
  for (const name of names) ports[name] = String(await freePort());
  return ports;
}

/** Returns a message for each unavailable port, with the variable to set. */
export async function portProblems(wanted: readonly WantedPort[]): Promise<readonly string[]> {
  const problems: string[] = [];
  const owners = new Map<number, string>();
  for (const { variable, host, port } of wanted) {
    const owner = owners.get(port);
    if (owner !== undefined) {
      problems.push(
        `Port ${port} is configured twice: set ${owner} or ${variable} to another port.`,
      );
      continue;
    }
    owners.set(port, variable);
    const reason = await whyUnavailable(host, port);
    if (reason === undefined) continue;
    problems.push(
      /ENOTFOUND|EADDRNOTAVAIL/.test(reason)
        ? `HOST is "${host}", which is not an address of this machine. Correct or unset it.`
        : `Port ${port} ${reason}: set ${variable} to a free port.`,
    );
  }
  return [...new Set(problems)];
}

async function whyUnavailable(host: string, port: number): Promise<string | undefined> {
  // Connect first, because some systems allow a listener on a port that another server has bound on all addresses.
  if (await acceptsConnections(port)) return 'is in use';
  const code = await listenError(host, port);
  if (code === undefined) return undefined;
  return code === 'EADDRINUSE' ? 'is in use' : `cannot be opened (${code})`;
}

/** Whether a server accepts connections on this port. */
export function acceptsConnections(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1');
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', () => resolve(false));
  });
}

function listenError(host: string, port: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(undefined)));
  });
}
