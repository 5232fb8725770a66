import { percentile } from './load.ts';
import type { Speed } from './load.ts';

/**
 * Picks the responses of a closed loop's steady state. The window opens when every client has had its first response.
 * It closes after the given time, but not before every client has had a response in it.
 */
export class SteadyWindow {
  readonly #clients: number;
  readonly #lengthMs: number;
  readonly #started = new Set<number>();
  readonly #counted = new Set<number>();
  readonly #milliseconds: number[] = [];
  #openedAtMs: number | undefined;
  #isClosed = false;

  constructor(clients: number, seconds: number) {
    this.#clients = clients;
    this.#lengthMs = seconds * 1_000;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get samples(): number {
    return this.#milliseconds.length;
  }

  record(client: number, milliseconds: number, nowMs: number): void {
    if (this.#isClosed) return;
    if (this.#openedAtMs === undefined) {
      if (this.#started.add(client).size === this.#clients) this.#openedAtMs = nowMs;
      return;
    }
    this.#milliseconds.push(milliseconds);
    this.#isClosed =
      this.#counted.add(client).size === this.#clients &&
      nowMs >= this.#openedAtMs + this.#lengthMs;
  }

  /** The rate comes from Little's law. Slow responses arrive in waves, so a count would depend on where the window ends. */
  speed(): Speed {
    const meanMs = this.#milliseconds.reduce((sum, one) => sum + one, 0) / this.samples;
    return {
      p50Ms: percentile(this.#milliseconds, 0.5),
      p99Ms: percentile(this.#milliseconds, 0.99),
      perSecond: (this.#clients * 1_000) / meanMs,
    };
  }
}
