import { Client, Connection } from '@temporalio/client';
import type { WorkflowClientInterceptor } from '@temporalio/client';
import type { DataConverter } from '@temporalio/common';
import { loadClientConnectConfig } from '@temporalio/envconfig';
import type { ClientConnectConfig } from '@temporalio/envconfig';
import { callsToEnd } from '../../saga/client/index.js';
import type { Environment } from '../config.js';
import { ORDERS } from '../settings/orders.js';
import { TEMPORAL_SWITCHES } from '../settings/servers.js';
import { currentTracing } from '../tracing/tracing.js';
import { readVariables } from '../variables.js';
import { dataConverterOf } from './encryption.js';

/** 100 ms, then doubling to one second: a Temporal that is back must be used again at once, not in two minutes. */
const FIRST_RECONNECT_MS = 100;
const MAX_RECONNECT_MS = 1_000;

/**
 * 15 s of silence, and 5 s for an answer: so long a dead line goes unnoticed, not the SDK's 45 s. Temporal refuses a
 * client that asks more often than each 10 s (`frontend.keepAliveMinTime`).
 */
const KEEP_ALIVE_AFTER_MS = 15_000;
const KEEP_ALIVE_TIMEOUT_MS = 5_000;

export interface TemporalConfig extends ClientConnectConfig {
  readonly dataConverter?: DataConverter;
}

/**
 * The way to Temporal as `@temporalio/envconfig` defines it: address, namespace, TLS and API key from
 * `TEMPORAL_…` variables and a profile file. The embedded stack points `TEMPORAL_CONFIG_FILE` to an empty
 * file, so that nobody's own profile leads its roles elsewhere.
 *
 * @throws ConfigError for a switch that is neither on nor off, or an invalid encryption key.
 */
export function temporalConfig(env: Environment): TemporalConfig {
  const overrideEnvVars = readVariables(env, ({ text, flag }) =>
    Object.fromEntries(
      Object.keys(env).flatMap((name) => {
        const value = TEMPORAL_SWITCHES.includes(name) ? flag(name)?.toString() : text(name);
        return value === undefined ? [] : [[name, value]];
      }),
    ),
  );
  const dataConverter = dataConverterOf(readVariables(env, ORDERS.encryptionKeys.read));
  return { ...loadClientConnectConfig({ overrideEnvVars }), dataConverter };
}

/** 5 s for calls that were given up, which end with their next retry; a drain must not last longer for them. */
const CLOSE_LIMIT_MS = 5_000;

const LOOPBACK = /^(localhost|127\.|\[::1\])/;

export interface Temporal {
  readonly client: Client;
  readonly namespace: string;
  readonly close: () => Promise<void>;
}

/**
 * Makes a client that connects at its first call, and again after every loss.
 *
 * So a process starts, answers what it can and says "not ready" while Temporal is away.
 *
 * @param config what `temporalConfig` read.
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
      // A company's proxy, which gRPC finds in http_proxy, has no way back to this machine.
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
      await callsToEnd(connection, CLOSE_LIMIT_MS);
      await connection.close();
    },
  };
}

/** What a client adds to what it starts, so that the workflow goes on with the trace. */
export function clientInterceptors(): WorkflowClientInterceptor[] {
  const tracing = currentTracing();
  return tracing === undefined ? [] : [tracing.temporal.client];
}
