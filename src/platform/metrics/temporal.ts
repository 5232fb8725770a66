import type { TelemetryOptions } from '@temporalio/worker';
import { freePort } from '../http/free-port.ts';
import type { MetricsSource } from './route.ts';

/** Another process may take a free port before the SDK binds it. */
const MAX_TRIES = 5;

/** The server is in this same process. */
const TIMEOUT_MS = 1_000;

/**
 * Turns on the SDK's native metrics, and returns a function that reads them.
 *
 * The SDK serves them only on its own address. This uses a free loopback port and reads it at each scrape, so one
 * address has all metrics of the process. The SDK's metric buffer would pass every update through JavaScript.
 *
 * @param install receives the options. It is called again if the port was taken in the meantime.
 */
export async function sdkMetrics(
  install: (telemetryOptions: TelemetryOptions) => void,
): Promise<MetricsSource> {
  for (let tries = 1; ; tries += 1) {
    const bindAddress = `127.0.0.1:${await freePort()}`;
    try {
      install({
        metrics: {
          prometheus: {
            bindAddress,
            countersTotalSuffix: true,
            unitSuffix: true,
            useSecondsForDurations: true,
          },
        },
      });
    } catch (error) {
      if (tries === MAX_TRIES) throw error;
      continue;
    }
    return async () => {
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      const response = await fetch(`http://${bindAddress}/metrics`, { signal });
      return response.text();
    };
  }
}
