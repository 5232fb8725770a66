import type { Socket } from 'node:net';
import { createEventStream } from './event-stream.js';
import type { EventStream } from './event-stream.js';

/** 15 s between signs of life: proxies cut what is silent for half a minute or more. */
const HEARTBEAT_MS = 15_000;

/** 20 of them, 5 minutes, then a stream ends: its reader comes back, and shows its token again. */
const MAX_HEARTBEATS = 20;

/**
 * 1 s between signs of life to a reader that will send no more. It may still read, as connections may be half open, or
 * be gone: that shows when it is written to.
 */
const HALF_OPEN_HEARTBEAT_MS = 1_000;

/** 5,000 streams a process: each holds a socket, and an API that is out of those takes no order. */
const MAX_STREAMS = 5_000;

/** 1 s in a drain for a reader to take what it was sent; a slow one is cut, and comes back to another process. */
const DRAIN_MS = 1_000;

/** 1,000 of them for one client: the others must have some left. */
const MAX_STREAMS_A_CLIENT = 1_000;

export function whenHalfOpen(socket: Socket, stream: EventStream): void {
  const act = (): void => beatUntilClosed(stream);
  if (socket.readableEnded) {
    act();
    return;
  }
  socket.once('end', act);
  // The connection of a proxy outlives many streams.
  stream.readable.once('close', () => socket.off('end', act));
}

function beatUntilClosed({ readable, beat }: EventStream): void {
  if (readable.destroyed) return;
  const heartbeat = setInterval(beat, HALF_OPEN_HEARTBEAT_MS);
  readable.once('close', () => clearInterval(heartbeat));
  beat();
}

/** The streams of a process, with one heartbeat and one drain for all. */
export function createEventStreams(draining: AbortSignal) {
  const streams = new Map<EventStream, { readonly client: string; heartbeats: number }>();
  let heartbeat: NodeJS.Timeout | undefined;

  draining.addEventListener('abort', () => {
    for (const { end } of streams.keys()) end();
    setTimeout(() => {
      for (const { readable } of streams.keys()) readable.destroy();
    }, DRAIN_MS).unref();
  });

  return {
    /** @returns undefined where there are too many, in all or of this client. */
    open: (client: string): EventStream | undefined => {
      const own = [...streams.values()].filter((other) => other.client === client).length;
      if (streams.size >= MAX_STREAMS || own >= MAX_STREAMS_A_CLIENT) return undefined;
      const stream = createEventStream();
      streams.set(stream, { client, heartbeats: 0 });
      heartbeat ??= setInterval(() => {
        for (const [{ beat, end }, life] of streams) {
          life.heartbeats += 1;
          if (life.heartbeats < MAX_HEARTBEATS) beat();
          else end();
        }
      }, HEARTBEAT_MS);
      stream.readable.once('close', () => {
        streams.delete(stream);
        if (streams.size > 0) return;
        clearInterval(heartbeat);
        heartbeat = undefined;
      });
      if (draining.aborted) stream.end();
      return stream;
    },
  };
}
