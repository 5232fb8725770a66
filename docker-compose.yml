# `docker compose up --wait`: every role against Postgres and a Temporal server on Postgres. As it is, it is for trying
# things out on one machine: all ports are bound to it, and the tokens and passwords are known to all the world.
# To run it for others set, in the environment or in `.env` beside this file: API_KEYS, OPERATOR_KEYS, PAYMENT_TOKEN,
# INVENTORY_TOKEN, POSTGRES_PASSWORD and ORDERS_, PAYMENT_, INVENTORY_ and TEMPORAL_DB_PASSWORD. The passwords become
# part of URLs, so keep to letters and digits; changed ones hold from the next `up` on.
# For Stripe set PAYMENT_PROVIDER=stripe, STRIPE_SECRET_KEY and PAYMENT_TOKEN (docs/payments.md).
# Should Temporal ever get more than one machine, set NUM_HISTORY_SHARDS=512 in deploy/temporal/server.env before the
# first `up`: it can never be changed.
# Behind a proxy on this machine, for TLS, set TRUST_PROXY=172.16.83.1 too: whoever comes through a published port has
# that address, and all would share one rate limit.
# Temporal's images read `deploy/temporal` as users of their own. Where the umask keeps others out, such as 027 or 077,
# run `chmod -R go+rX deploy/temporal` first.
name: order-saga

x-keeps-running: &keeps-running
  restart: unless-stopped
  # Nobody rotates the default log, which fills the disk.
  logging: &logging
    driver: local
    options: { max-size: 10m, max-file: '3' }

x-role: &role
  <<: *keeps-running
  # Built for `migrate`, which all others wait for: built for each, the builds race for the name.
  image: order-saga:0.1.0
  # Reaps and passes signals on, also to a process that is still starting and has no handler yet.
  init: true
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']

x-service-env: &service-env
  LOG_LEVEL: ${LOG_LEVEL:-info}
  METRICS_TOKEN: ${METRICS_TOKEN:-}
  # A collector's address; empty: no traces.
  OTEL_EXPORTER_OTLP_ENDPOINT: ${OTEL_EXPORTER_OTLP_ENDPOINT:-}
  OTEL_TRACES_SAMPLER: ${OTEL_TRACES_SAMPLER:-}
  OTEL_TRACES_SAMPLER_ARG: ${OTEL_TRACES_SAMPLER_ARG:-}
  # `on` lets anybody who can reach the two services break them on purpose.
  FAULTS: ${FAULTS:-off}
  PAYMENT_TOKEN: ${PAYMENT_TOKEN:-}
  INVENTORY_TOKEN: ${INVENTORY_TOKEN:-}
  DATABASE_POOL_SIZE: ${DATABASE_POOL_SIZE:-}

x-proxy-env: &proxy-env
  OUTBOUND_PROXY: ${OUTBOUND_PROXY:-off}
  HTTPS_PROXY: ${HTTPS_PROXY:-}
  HTTP_PROXY: ${HTTP_PROXY:-}
  NO_PROXY: payment,inventory,${NO_PROXY:-}

x-order-env: &order-env
  <<: *proxy-env
  LOG_LEVEL: ${LOG_LEVEL:-info}
  METRICS_TOKEN: ${METRICS_TOKEN:-}
  OTEL_EXPORTER_OTLP_ENDPOINT: ${OTEL_EXPORTER_OTLP_ENDPOINT:-}
  OTEL_TRACES_SAMPLER: ${OTEL_TRACES_SAMPLER:-}
  OTEL_TRACES_SAMPLER_ARG: ${OTEL_TRACES_SAMPLER_ARG:-}
  DATABASE_URL: postgres://orders:${ORDERS_DB_PASSWORD:-orders-local-only}@postgres:5432/orders
  TEMPORAL_ADDRESS: temporal:7233
  TEMPORAL_NAMESPACE: ${TEMPORAL_NAMESPACE:-default}
  TASK_QUEUE: ${TASK_QUEUE:-orders}
  PAYLOAD_ENCRYPTION_KEYS: ${PAYLOAD_ENCRYPTION_KEYS:-}
  DATABASE_POOL_SIZE: ${DATABASE_POOL_SIZE:-}
  IDEMPOTENCY_TTL_SECONDS: ${IDEMPOTENCY_TTL_SECONDS:-86400}
  STEP_TIMEOUT_MS: ${STEP_TIMEOUT_MS:-10000}
  STEP_DEADLINE_MS: ${STEP_DEADLINE_MS:-300000}
  STEP_EXECUTION: ${STEP_EXECUTION:-regular}
  MAX_ACTIVITIES_PER_SECOND: ${MAX_ACTIVITIES_PER_SECOND:-}
  RECONCILE_INTERVAL_SECONDS: ${RECONCILE_INTERVAL_SECONDS:-20}
  ATTENTION_AFTER_SECONDS: ${ATTENTION_AFTER_SECONDS:-900}
  PURGE_INTERVAL_SECONDS: ${PURGE_INTERVAL_SECONDS:-3600}
  WEBHOOK_ALLOW_PRIVATE: ${WEBHOOK_ALLOW_PRIVATE:-off}
  PAYMENT_URL: ${PAYMENT_URL:-http://payment:3001}
  PAYMENT_TOKEN: ${PAYMENT_TOKEN:-}
  PAYMENT_PROVIDER: ${PAYMENT_PROVIDER:-demo}
  # All three for the bundled service, and none for your own PAYMENT_URL: "none" overrides the rest of the list.
  PAYMENT_CAPABILITIES: ${PAYMENT_CAPABILITIES:-${PAYMENT_URL:+none,}pending,capture,refunds}
  PAYMENT_CAPTURE: ${PAYMENT_CAPTURE:-automatic}
  PAYMENT_ACTION_TIMEOUT_SECONDS: ${PAYMENT_ACTION_TIMEOUT_SECONDS:-1800}

x-health: &health
  interval: 10s
  timeout: 5s
  retries: 6
  start_period: 60s
  # Looked at each second while it starts, as others wait for it.
  start_interval: 1s

services:
  postgres:
    <<: *keeps-running
    image: postgres:18.6-trixie
    # API, worker and services take some 80 with their pools, Temporal up to 120.
    command: [postgres, -c, max_connections=300]
    environment:
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:-postgres-local-only}
    volumes:
      # From 18 on the image keeps its data in a folder of the major version below this one.
      - postgres-data:/var/lib/postgresql
    healthcheck:
      <<: *health
      # Over TCP: while the image sets it up it listens on a socket only, and must not pass for ready.
      test: [CMD, pg_isready, --quiet, --host=127.0.0.1, --username=postgres]
    # A fast shutdown writes a checkpoint; cut short it must recover at the next start.
    stop_grace_period: 60s

  # Not by the image's own /docker-entrypoint-initdb.d: that is run once, and what was cut short then stays undone.
  databases:
    image: postgres:18.6-trixie
    entrypoint: [sh, /create-databases.sh]
    # Postgres asks nobody for a password who calls from its own address, so a new one can be set.
    network_mode: service:postgres
    environment:
      PGHOST: 127.0.0.1
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:-postgres-local-only}
      ORDERS_DB_PASSWORD: ${ORDERS_DB_PASSWORD:-orders-local-only}
      PAYMENT_DB_PASSWORD: ${PAYMENT_DB_PASSWORD:-payment-local-only}
      INVENTORY_DB_PASSWORD: ${INVENTORY_DB_PASSWORD:-inventory-local-only}
      TEMPORAL_DB_PASSWORD: ${TEMPORAL_DB_PASSWORD:-temporal-local-only}
    volumes:
      - ./deploy/postgres/create-databases.sh:/create-databases.sh:ro
    depends_on:
      postgres: { condition: service_healthy }
    logging: *logging

  temporal-schema:
    image: temporalio/admin-tools:1.32.0
    command: [sh, /setup-schema.sh]
    env_file: deploy/temporal/server.env
    environment:
      POSTGRES_PWD: ${TEMPORAL_DB_PASSWORD:-temporal-local-only}
    volumes:
      - ./deploy/temporal/setup-schema.sh:/setup-schema.sh:ro
    depends_on:
      databases: { condition: service_completed_successfully }
    logging: *logging

  temporal:
    <<: *keeps-running
    image: temporalio/server:1.32.0
    env_file: deploy/temporal/server.env
    environment:
      POSTGRES_PWD: ${TEMPORAL_DB_PASSWORD:-temporal-local-only}
    ports: ['127.0.0.1:${TEMPORAL_PORT:-7233}:7233']
    volumes:
      - ./deploy/temporal/dynamic-config.yaml:/etc/temporal/dynamic-config.yaml:ro
    depends_on:
      temporal-schema: { condition: service_completed_successfully }
    healthcheck:
      <<: *health
      # The image has no client; whether it serves is what temporal-namespace waits for.
      test: [CMD, nc, -z, 127.0.0.1, '7233']
    stop_grace_period: 30s

  temporal-namespace:
    image: temporalio/admin-tools:1.32.0
    command: [sh, /create-namespace.sh]
    environment:
      TEMPORAL_ADDRESS: temporal:7233
      TEMPORAL_NAMESPACE: ${TEMPORAL_NAMESPACE:-default}
      # Not below IDEMPOTENCY_TTL_SECONDS: three days against one, so that an answer outlives a weekend's repair. Read at
      # the first `up` only; later: temporal operator namespace update --namespace default --retention 240h
      TEMPORAL_RETENTION: ${TEMPORAL_RETENTION:-72h}
    volumes:
      - ./deploy/temporal/create-namespace.sh:/create-namespace.sh:ro
    depends_on:
      temporal: { condition: service_healthy }
    logging: *logging

  temporal-ui:
    <<: *keeps-running
    image: temporalio/ui:2.54.1
    environment:
      TEMPORAL_ADDRESS: temporal:7233
      TEMPORAL_DEFAULT_NAMESPACE: ${TEMPORAL_NAMESPACE:-default}
      TEMPORAL_DISABLE_NEWS_FETCH: 'true'
    ports: ['127.0.0.1:${TEMPORAL_UI_PORT:-8233}:8080']
    depends_on:
      temporal: { condition: service_healthy }
    healthcheck:
      <<: *health
      test: [CMD, wget, -q, -O, /dev/null, 'http://127.0.0.1:8080/healthz']

  migrate:
    <<: *role
    build: .
    # At each `up`: one that is there already is taken as it is else, though the sources are newer.
    pull_policy: build
    restart: 'no'
    command: [node, dist/postgres/run-migrations.js]
    environment:
      DATABASE_URL: postgres://orders:${ORDERS_DB_PASSWORD:-orders-local-only}@postgres:5432/orders
      PAYMENT_DATABASE_URL: postgres://payment:${PAYMENT_DB_PASSWORD:-payment-local-only}@postgres:5432/payment
      INVENTORY_DATABASE_URL: postgres://inventory:${INVENTORY_DB_PASSWORD:-inventory-local-only}@postgres:5432/inventory
    depends_on:
      databases: { condition: service_completed_successfully }

  api:
    <<: *role
    command: [node, dist/api/server.js]
    environment:
      <<: *order-env
      # Set to nothing where all clients are in Postgres.
      API_KEYS: ${API_KEYS-demo:demo-token}
      OPERATOR_KEYS: ${OPERATOR_KEYS-ops:ops-token}
      RATE_LIMIT_PER_MINUTE: ${RATE_LIMIT_PER_MINUTE:-600}
      TRUST_PROXY: ${TRUST_PROXY:-}
      PUBLIC_URL: ${PUBLIC_URL:-}
      MAX_AMOUNT: ${MAX_AMOUNT:-}
      WAIT_SECONDS: ${WAIT_SECONDS:-10}
      TEMPORAL_UI_URL: ${TEMPORAL_UI_URL:-http://127.0.0.1:${TEMPORAL_UI_PORT:-8233}}
      ORDER_DEFAULTS: ${ORDER_DEFAULTS:-}
      # The API never calls Stripe. It reads the key so that a live one stops a start with the demo tokens.
      STRIPE_SECRET_KEY: ${STRIPE_SECRET_KEY:-}
      STRIPE_WEBHOOK_SECRET: ${STRIPE_WEBHOOK_SECRET:-}
      # The API calls the inventory service only for the playground.
      FAULTS: ${FAULTS:-off}
      INVENTORY_URL: ${INVENTORY_URL:-http://inventory:3002}
      INVENTORY_TOKEN: ${FAULTS:+${INVENTORY_TOKEN:-}}
    ports: ['127.0.0.1:${PORT:-3000}:3000']
    depends_on: &order-servers
      migrate: { condition: service_completed_successfully }
      temporal-namespace: { condition: service_completed_successfully }
      # `up --wait` takes a service that has ended for a failure, unless another waits for its end.
      stock: { condition: service_completed_successfully }
      # So that it also stops after the worker, which still needs it, as inventory does by the line above.
      payment: { condition: service_healthy }
    healthcheck:
      <<: *health
      test: [CMD, node, deploy/app/ready.js, 'http://127.0.0.1:3000/readyz']
    # Above the 15 s after which it gives up by itself.
    stop_grace_period: 20s

  worker:
    <<: *role
    command: [node, dist/worker.js]
    environment:
      <<: *order-env
      # For Prometheus, inside this network.
      WORKER_PORT: 3100
      # Both or neither: which build it tells Temporal that it is.
      TEMPORAL_DEPLOYMENT_NAME: ${TEMPORAL_DEPLOYMENT_NAME:-}
      TEMPORAL_WORKER_BUILD_ID: ${TEMPORAL_WORKER_BUILD_ID:-}
      INVENTORY_URL: ${INVENTORY_URL:-http://inventory:3002}
      INVENTORY_TOKEN: ${INVENTORY_TOKEN:-}
    depends_on: *order-servers
    healthcheck:
      <<: *health
      test: [CMD, node, deploy/app/worker-polls.js]
      # Starts a Node and loads a client: less often, and with more patience.
      interval: 30s
      timeout: 15s
      start_interval: 5s
    # Above STEP_TIMEOUT_MS and 17.5 s, after which it gives up by itself: a step under way ends, and is not cut.
    stop_grace_period: ${WORKER_STOP_GRACE:-40s}

  payment:
    <<: *role
    command: [node, dist/services/payment/server.js]
    environment:
      <<: [*service-env, *proxy-env]
      PAYMENT_DATABASE_URL: postgres://payment:${PAYMENT_DB_PASSWORD:-payment-local-only}@postgres:5432/payment
      PAYMENT_PROVIDER: ${PAYMENT_PROVIDER:-demo}
      STRIPE_SECRET_KEY: ${STRIPE_SECRET_KEY:-}
      STRIPE_API_URL: ${STRIPE_API_URL:-}
      # Where a browser finds the demo's approval page, and where the service then notifies the API.
      PAYMENT_PUBLIC_URL: ${PAYMENT_PUBLIC_URL:-http://127.0.0.1:${PAYMENT_PORT:-3001}}
      ORDER_SAGA_URL: http://api:3000
    ports: ['127.0.0.1:${PAYMENT_PORT:-3001}:3001']
    depends_on: &service-servers
      migrate: { condition: service_completed_successfully }
    healthcheck:
      <<: *health
      test: [CMD, node, deploy/app/ready.js, 'http://127.0.0.1:3001/readyz']
    stop_grace_period: 20s

  inventory:
    <<: *role
    command: [node, dist/services/inventory/server.js]
    environment:
      <<: *service-env
      INVENTORY_DATABASE_URL: postgres://inventory:${INVENTORY_DB_PASSWORD:-inventory-local-only}@postgres:5432/inventory
    ports: ['127.0.0.1:${INVENTORY_PORT:-3002}:3002']
    depends_on: *service-servers
    healthcheck:
      <<: *health
      test: [CMD, node, deploy/app/ready.js, 'http://127.0.0.1:3002/readyz']
    stop_grace_period: 20s

  # Something to sell: without stock every order is out of it. Leaves what is there alone.
  stock:
    <<: *role
    restart: 'no'
    command: [node, deploy/app/seed-stock.js, DEFAULT=1000000, LOW=1, SOLD-OUT=0]
    environment:
      INVENTORY_URL: http://inventory:3002
      INVENTORY_TOKEN: ${INVENTORY_TOKEN:-}
    depends_on:
      inventory: { condition: service_healthy }

networks:
  default:
    ipam:
      config:
        # Fixed, for TRUST_PROXY to name, and outside of what Docker gives out by itself. Each copy that runs beside
        # another needs a NETWORK_PREFIX of its own.
        - subnet: ${NETWORK_PREFIX:-172.16.83}.0/24
          gateway: ${NETWORK_PREFIX:-172.16.83}.1

volumes:
  postgres-data:
