/** Settings for logs, metrics and traces. */
import { HTTP } from '../config/variables.ts';
import {
  ALL_SERVERS,
  mapped,
  oneOf,
  optionalFlag,
  optionalText,
  readElsewhere,
  setting,
  url,
} from './setting.ts';

const LOG_LEVELS = ['fatal', 'error', 'warn', 'warning', 'info', 'debug', 'trace', 'silent'];
const logLevel = mapped(oneOf('info', LOG_LEVELS), (level) => level.replace('warning', 'warn'));

export const LOGS_AND_METRICS = {
  logLevel: setting('LOG_LEVEL', logLevel, {
    usedBy: ALL_SERVERS,
    description: 'One of fatal, error, warn, info, debug, trace and silent.',
  }),
  metricsToken: setting('METRICS_TOKEN', optionalText, {
    usedBy: ALL_SERVERS,
    description:
      'The bearer token that /metrics requires. Unset: it serves only direct requests to an IP address or a local name.',
  }),
};

const OPEN_TELEMETRY = { usedBy: ALL_SERVERS, inStackFile: false } as const;

/** OpenTelemetry's SDK reads these itself. `config.tracing` says only whether to load it. */
export const TRACES = {
  endpoint: setting('OTEL_EXPORTER_OTLP_ENDPOINT', url(HTTP), {
    ...OPEN_TELEMETRY,
    description: 'A collector for OTLP over HTTP, such as http://host:4318. Unset: no traces.',
  }),
  tracesEndpoint: setting('OTEL_EXPORTER_OTLP_TRACES_ENDPOINT', url(HTTP), {
    ...OPEN_TELEMETRY,
    description: 'The same with its full path, if traces have their own endpoint.',
  }),
  headers: readElsewhere('OTEL_EXPORTER_OTLP_HEADERS', {
    ...OPEN_TELEMETRY,
    description: 'Headers for the collector, such as authorization=Bearer%20token.',
  }),
  serviceName: readElsewhere('OTEL_SERVICE_NAME', {
    ...OPEN_TELEMETRY,
    description: 'Unset: order-saga-app, -api, -worker, -payment or -inventory.',
    // One value would give all four containers the same name.
    compose: 'omitted',
  }),
  resourceAttributes: readElsewhere('OTEL_RESOURCE_ATTRIBUTES', {
    ...OPEN_TELEMETRY,
    description: 'Such as deployment.environment.name=staging.',
  }),
  sampler: readElsewhere('OTEL_TRACES_SAMPLER', {
    ...OPEN_TELEMETRY,
    default: 'parentbased_always_on',
    description:
      'To trace one order in a hundred, use parentbased_traceidratio with the argument 0.01.',
  }),
  samplerArgument: readElsewhere('OTEL_TRACES_SAMPLER_ARG', {
    ...OPEN_TELEMETRY,
    description: "The sampler's argument.",
  }),
  isDisabled: setting('OTEL_SDK_DISABLED', optionalFlag, {
    ...OPEN_TELEMETRY,
    description: 'Switch: send no traces, whatever else is set.',
  }),
};
