import type { Socket } from 'node:net';
import { createEventStream } from './event-stream.ts';
import type { EventStream } from './event-stream.ts';

/** Proxies close a connection that is silent for 30 s or more. */
const HEARTBEAT_MS = 15_000;

/** A stream ends after five minutes, so that its reader must reconnect and authenticate again. */
const MAX_HEARTBEATS = 20;

/** A client that has closed its side may still be reading, or may be gone. Only a write shows which. */
const HALF_OPEN_HEARTBEAT_MS = 1_000;

/**
 * The limit of open streams per process. Each stream holds a socket, and an API that is out of sockets cannot take
 * orders.
 */
const MAX_STREAMS = 5_000;

/** During shutdown, a reader has this long to finish. A slower one is cut off, and reconnects to another process. */
const DRAIN_MS = 1_000;

/** One client must not use up all streams. */
const MAX_STREAMS_PER_CLIENT = 1_000;

export function whenHalfOpen(socket: Socket, stream: EventStream): void {
  const act = (): void => beatUntilClosed(stream);
  if (socket.readableEnded) {
    act();
    return;
  }
  socket.once('end', act);
  // A proxy's connection outlives many streams.
  stream.readable.once('close', () => socket.off('end', act));
}

function beatUntilClosed({ readable, beat }: EventStream): void {
  if (readable.destroyed) return;
  const heartbeat = setInterval(beat, HALF_OPEN_HEARTBEAT_MS);
  readable.once('close', () => clearInterval(heartbeat));
  beat();
}

/** Tracks the streams of a process. They share one heartbeat timer, and all end at shutdown. */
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
    /** @returns undefined if the process or the client has too many streams. */
    open: (client: string): EventStream | undefined => {
      const own = [...streams.values()].filter((other) => other.client === client).length;
      if (streams.size >= MAX_STREAMS || own >= MAX_STREAMS_PER_CLIENT) return undefined;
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
