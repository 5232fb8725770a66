import { Client, Connection } from '@temporalio/client';
import type { WorkflowClientInterceptor } from '@temporalio/client';
import type { DataConverter } from '@temporalio/common';
import { loadClientConnectConfig } from '@temporalio/envconfig';
import type { ClientConnectConfig } from '@temporalio/envconfig';
import { callsToEnd } from '../../saga/internal/temporal.ts';
import type { Environment } from '../config/config.ts';
import { ORDERS } from '../settings/orders.ts';
import { TEMPORAL, TEMPORAL_SWITCHES } from '../settings/servers.ts';
import { currentTracing } from '../tracing/tracing.ts';
import { readVariables } from '../config/variables.ts';
import { dataConverterOf } from './encryption.ts';

/** The reconnect backoff. gRPC's default grows to two minutes, which would delay recovery after an outage. */
const FIRST_RECONNECT_MS = 100;
const MAX_RECONNECT_MS = 1_000;

/**
 * Detects a dead connection in 20 s instead of the SDK's 45 s. Temporal rejects a client that pings more often than
 * every 10 s (`frontend.keepAliveMinTime`).
 */
const KEEP_ALIVE_AFTER_MS = 15_000;
const KEEP_ALIVE_TIMEOUT_MS = 5_000;

export interface TemporalConfig extends ClientConnectConfig {
  readonly dataConverter?: DataConverter;
}

/**
 * Reads the address, namespace, TLS settings and API key with `@temporalio/envconfig`, from `TEMPORAL_…` variables and
 * a profile file. The embedded stack points `TEMPORAL_CONFIG_FILE` to an empty file, so that a user's profile cannot
 * send its processes to another server.
 *
 * @throws ConfigError for a switch that is neither on nor off, or an invalid encryption key.
 */
export function temporalConfig(env: Environment): TemporalConfig {
  // The SDK finds the default profile file through these folders.
  const isRead = (name: string): boolean =>
    /^(?:TEMPORAL_|(?:HOME|XDG_CONFIG_HOME|APPDATA)$)/.test(name);
  const names = [TEMPORAL.apiKey.name, ...Object.keys(env).filter(isRead)];
  const overrideEnvVars = readVariables(env, ({ text, flag }) =>
    Object.fromEntries(
      names.flatMap((name) => {
        const value = TEMPORAL_SWITCHES.includes(name) ? flag(name)?.toString() : text(name);
        return value === undefined ? [] : [[name, value]];
      }),
    ),
  );
  const dataConverter = dataConverterOf(readVariables(env, ORDERS.encryptionKeys.read));
  return { ...loadClientConnectConfig({ overrideEnvVars }), dataConverter };
}

/** How long `close` waits for abandoned calls, which end at their next retry. They must not delay a shutdown further. */
const CLOSE_TIMEOUT_MS = 5_000;

const LOOPBACK = /^(localhost|127\.|\[::1\])/;

export interface Temporal {
  readonly client: Client;
  readonly namespace: string;
  readonly close: () => Promise<void>;
}

/**
 * Creates a client that connects at its first call, and reconnects after each lost connection. A process can therefore
 * start and report "not ready" while Temporal is down.
 *
 * @param config the result of `temporalConfig`.
 */
export function connectTemporal(config: TemporalConfig): Temporal {
  const { address = 'localhost' } = config.connectionOptions;
  const connection = Connection.lazy({
    ...config.connectionOptions,
    channelArgs: {
      'grpc.keepalive_time_ms': KEEP_ALIVE_AFTER_MS,
      'grpc.keepalive_timeout_ms': KEEP_ALIVE_TIMEOUT_MS,
      'grpc.initial_reconnect_backoff_ms': FIRST_RECONNECT_MS,
      'grpc.max_reconnect_backoff_ms': MAX_RECONNECT_MS,
      // By default, gRPC would keep calling the old address of a restarted container for 30 s.
      'grpc.dns_min_time_between_resolutions_ms': FIRST_RECONNECT_MS,
      // gRPC uses http_proxy, but a corporate proxy cannot reach this machine's loopback address.
      ...(LOOPBACK.test(address) && { 'grpc.enable_http_proxy': 0 }),
    },
  });
  const namespace = config.namespace ?? 'default';
  return {
    client: new Client({
      connection,
      namespace,
      dataConverter: config.dataConverter ?? {},
      interceptors: { workflow: clientInterceptors() },
    }),
    namespace,
    close: async () => {
      await callsToEnd(connection, CLOSE_TIMEOUT_MS);
      await connection.close();
    },
  };
}

/** The interceptors that propagate the current trace to a workflow. */
export function clientInterceptors(): WorkflowClientInterceptor[] {
  const tracing = currentTracing();
  return tracing === undefined ? [] : [tracing.temporal.client];
}
