import { connect } from 'node:net';

/** A response read from a raw socket. */
export interface RawResponse {
  readonly status: number;
  /** By lower-case name. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

export interface ExchangeOptions {
  /** How many responses to wait for before sending the valid request. */
  readonly answers: number;
  /** Ends the client's side at once. */
  readonly end?: boolean;
  /** Waits for the server to close, however many responses there are. */
  readonly untilClosed?: boolean;
  /** Sends this every half second until the server closes. */
  readonly drip?: string;
}

const DRIP_INTERVAL_MS = 500;

/** Twice the server's request timeout. A connection that is still open then will never close. */
const PATIENCE_MS = 25_000;

/** A valid request, which shows that the connection is still usable, and then closes it. */
const STILL_IN_STEP = 'GET /healthz HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n';

export interface Exchanged {
  /** The final responses. If the valid request was sent, its response is last. */
  readonly answers: readonly RawResponse[];
  /** Whether the valid request was sent. */
  readonly stayedOpen: boolean;
  /** Whether the server has closed the connection, as it was asked to. */
  readonly closed: boolean;
}

/**
 * Sends raw bytes on a new connection. If the server keeps it open, a valid request follows.
 */
export function exchange(
  port: number,
  bytes: Buffer,
  options: ExchangeOptions,
): Promise<Exchanged> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1');
    let received = '';
    let stayedOpen = false;
    socket.setEncoding('latin1');
    socket.on('data', (text) => {
      received += String(text);
      const answers = parse(received);
      const isDone = answers.length >= options.answers && !stayedOpen;
      const isClosing = answers.at(-1)?.headers['connection'] === 'close';
      if (!isDone || isClosing || options.end === true || options.untilClosed === true) return;
      stayedOpen = true;
      socket.write(STILL_IN_STEP);
    });
    const dripping = setInterval(() => {
      if (options.drip !== undefined && socket.writable) socket.write(options.drip);
    }, DRIP_INTERVAL_MS);
    // The connection resets if the server closes it mid-send. Its responses until then still count.
    socket.on('error', () => undefined);
    const settle = (): void => {
      clearInterval(dripping);
      clearTimeout(limit);
      socket.destroy();
      resolve({ answers: parse(received), stayedOpen, closed: socket.closed });
    };
    const limit = setTimeout(settle, PATIENCE_MS);
    socket.on('close', settle);
    if (bytes.length > 0) socket.write(bytes);
    if (options.end === true) socket.end();
  });
}

/** Parses the complete responses, without interim ones such as `100 Continue`. */
function parse(received: string): readonly RawResponse[] {
  const answers: RawResponse[] = [];
  let rest = received;
  for (;;) {
    const match = /^HTTP\/1\.1 (\d{3})[^\r\n]*\r\n((?:[^\r\n]+\r\n)*)\r\n/.exec(rest);
    if (match === null) return answers;
    const headers = Object.fromEntries(
      (match[2] ?? '')
        .split('\r\n')
        .map((line) => line.split(/: ?(.*)/s))
        .map(([name = '', value = '']) => [name.toLowerCase(), value]),
    );
    const end = match[0].length + Number(headers['content-length'] ?? 0);
    if (rest.length < end) return answers;
    const status = Number(match[1]);
    if (status >= 200) answers.push({ status, headers, body: rest.slice(match[0].length, end) });
    rest = rest.slice(end);
  }
}
