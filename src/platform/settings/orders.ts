/** Settings for the API's clients, the command line, and the processing of orders. */
import { UNSET_IN_COMPOSE } from '../config/demo-tokens.ts';
import { DEFAULT_STEP_WAIT_SECONDS } from '../../domain/added-steps.ts';
import { DEFAULT_MAX_AMOUNT, LARGEST_AMOUNT } from '../../domain/limits.ts';
import { STEP_EXECUTIONS } from '../../saga/model/index.ts';
import { readEncryptionKeys } from '../temporal/encryption-keys.ts';
import {
  API_AND_WORKER,
  apiUrl,
  credentials,
  integer,
  offByDefault,
  oneOf,
  optionalFlag,
  optionalInteger,
  optionalText,
  setting,
  text,
} from './setting.ts';

/** The longest delay of a Node timer, about 24 days, less the minute that a shutdown may add to it. */
const milliseconds = (fallback: number) => integer(fallback, 1, 2_147_483_647 - 60_000);

/** Declares a number of seconds, of at most a year. */
const seconds = (fallback: number) => integer(fallback, 1, 31_536_000);

/** 14 days. */
const MAX_STEP_WAIT_SECONDS = 1_209_600;

const encryptionKeys = { read: readEncryptionKeys };

const tokenPairs: typeof credentials = {
  read: (from, name) => (from.text(name) === UNSET_IN_COMPOSE ? [] : credentials.read(from, name)),
};

export const CLIENTS = {
  apiKeys: setting('API_KEYS', tokenPairs, {
    usedBy: ['api'],
    description: [
      'Comma-separated tenant:token pairs. Unset: see docs/demo.md#who-gets-the-demo-tokens.',
      'To store clients in Postgres instead, see `npx order-saga clients --help`.',
    ],
    compose: 'own default',
  }),
  operatorKeys: setting('OPERATOR_KEYS', tokenPairs, {
    usedBy: ['api'],
    description: 'Comma-separated name:token pairs of operators.',
    compose: 'own default',
  }),
  rateLimitPerMinute: setting('RATE_LIMIT_PER_MINUTE', integer(600, 1, 1_000_000_000), {
    usedBy: ['api'],
    description:
      'Reads, and as many other requests, per tenant and address in each API process. `npm start` uses 1000000.',
  }),
};

export const COMMAND_LINE = {
  orderSagaUrl: setting('ORDER_SAGA_URL', apiUrl, {
    usedBy: ['payment', 'cli'],
    description:
      'The API, such as https://orders.example.com. The demo payment service sends its notifications there too.',
    compose: 'fixed',
    inStackFile: false,
  }),
  orderSagaToken: setting('ORDER_SAGA_TOKEN', optionalText, {
    usedBy: ['cli'],
    description: "A tenant's token.",
  }),
  orderSagaOperatorToken: setting('ORDER_SAGA_OPERATOR_TOKEN', optionalText, {
    usedBy: ['cli'],
    description: "An operator's token, for `ops` and --operator.",
  }),
};

export const ORDERS = {
  taskQueue: setting('TASK_QUEUE', text('orders'), {
    usedBy: API_AND_WORKER,
    description: [
      'The Temporal task queue of the workers.',
      'After a change, keep a worker on the old queue until `doctor` finds no open work there.',
    ],
  }),
  encryptionKeys: setting('PAYLOAD_ENCRYPTION_KEYS', encryptionKeys, {
    usedBy: API_AND_WORKER,
    description: [
      'Encrypts payloads in Temporal: id:base64 pairs of 32-byte keys, comma-separated. The first encrypts, and all decrypt.',
      'A leading "none" only decrypts. Use the same value for the API, the workers and the command line.',
    ],
  }),
  maxAmount: setting('MAX_AMOUNT', integer(DEFAULT_MAX_AMOUNT, 1, LARGEST_AMOUNT), {
    usedBy: ['api'],
    description: 'The largest amount of a new order, in minor units, up to 2^53 - 1.',
  }),
  orderDefaults: setting('ORDER_DEFAULTS', optionalFlag, {
    usedBy: ['api'],
    description:
      'Switch: let an order leave out currency, items and paymentMethod. Unset: on only with the demo payment provider.',
  }),
  webhookAllowPrivate: setting('WEBHOOK_ALLOW_PRIVATE', offByDefault, {
    usedBy: API_AND_WORKER,
    description:
      'Switch: deliver webhooks to private, loopback and link-local addresses. `npm start` turns it on if HOST is loopback.',
  }),
  idempotencyTtlSeconds: setting('IDEMPOTENCY_TTL_SECONDS', seconds(86_400), {
    usedBy: API_AND_WORKER,
    description:
      "How long a finished key replays its response, at least. Temporal's retention must not be shorter.",
  }),
  stepTimeoutMs: setting('STEP_TIMEOUT_MS', milliseconds(10_000), {
    usedBy: API_AND_WORKER,
    description:
      'The timeout of one attempt of a step or compensation. A call that responds in time is sent once.',
  }),
  stepDeadlineMs: setting('STEP_DEADLINE_MS', milliseconds(300_000), {
    usedBy: API_AND_WORKER,
    description:
      'The timeout of all attempts of a step. After it the order is compensated. A backlog or a 429 can start it over.',
  }),
  stepWaitSeconds: setting(
    'ORDER_STEP_WAIT_SECONDS',
    integer(DEFAULT_STEP_WAIT_SECONDS, 1, MAX_STEP_WAIT_SECONDS),
    {
      usedBy: API_AND_WORKER,
      description:
        'How long a step in ORDER_STEPS may wait, up to 14 days. An open order keeps the value that it began with.',
    },
  ),
  stepExecution: setting('STEP_EXECUTION', oneOf('regular', STEP_EXECUTIONS), {
    usedBy: API_AND_WORKER,
    description: [
      'How the forward steps of new orders run: regular or local (docs/performance.md#choose-a-step-mode).',
      'Give the API and the workers the same value.',
    ],
  }),
  maxActivitiesPerSecond: setting('MAX_ACTIVITIES_PER_SECOND', optionalInteger(0, 1_000_000), {
    usedBy: ['worker'],
    description: [
      'The most activity starts and retries per second, of all workers together. Give every worker the same value.',
      'The overflow queue of a service at its rate limit has the same cap of its own.',
      '0 is no limit. The default is 150 if TEMPORAL_ADDRESS or TEMPORAL_TLS_SERVER_NAME is at Temporal Cloud, and otherwise 0.',
    ],
  }),
  waitSeconds: setting('WAIT_SECONDS', integer(10, 0, 60), {
    usedBy: ['api'],
    description: 'How long POST /orders waits for the outcome before it returns 202.',
  }),
  reconcileIntervalSeconds: setting('RECONCILE_INTERVAL_SECONDS', seconds(20), {
    usedBy: ['worker'],
    description: 'How often the reconciler looks for orders without a live workflow.',
  }),
  attentionAfterSeconds: setting('ATTENTION_AFTER_SECONDS', seconds(900), {
    usedBy: API_AND_WORKER,
    description: 'A compensation that fails for this long needs an operator.',
  }),
  purgeIntervalSeconds: setting('PURGE_INTERVAL_SECONDS', seconds(3_600), {
    usedBy: ['worker'],
    description: 'How often expired keys are removed.',
  }),
};
