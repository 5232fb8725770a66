# `docker compose up --wait` runs every process with Postgres and a Temporal server. See docs/compose.md.
# The defaults are for a trial on one machine: all ports are bound to loopback, and the tokens and passwords are public.
#
# For production, set these in the environment or in `.env` beside this file:
# - API_KEYS and OPERATOR_KEYS. Set them empty if all clients are in Postgres. Only a trial gets the demo tokens.
#   The API does not start without a tenant, so then store one before the first `up`:
#     docker compose run --rm migrate
#     docker compose --progress quiet run --rm migrate npx order-saga clients add shop
# - PAYMENT_TOKEN and INVENTORY_TOKEN.
# - POSTGRES_PASSWORD, and ORDERS_, PAYMENT_, INVENTORY_ and TEMPORAL_DB_PASSWORD. They become part of URLs, so use
#   only letters and digits. A change applies at the next `up`.
# - For Stripe, PAYMENT_PROVIDER=stripe and STRIPE_SECRET_KEY (docs/stripe.md).
# Behind a proxy on this machine, set TRUST_PROXY=172.16.83.1 too. Every caller of a published port has that address.
#
# A container gets only the variables that this file names.
# If Temporal may outgrow one machine, set NUM_HISTORY_SHARDS=512 in deploy/temporal/server.env before the first `up`.
name: order-saga

x-keeps-running: &keeps-running
  restart: unless-stopped
  # The default log driver never rotates, and fills the disk.
  logging: &logging
    driver: local
    options: { max-size: 10m, max-file: '3' }

# scripts/entry-points.ts writes dist/worker.js and dist/postgres/run-migrations.js, which have no source file.
x-process: &process
  <<: *keeps-running
  # Only `migrate` builds it, and the others wait for that. Parallel builds would race for the name.
  image: order-saga:0.10.0
  pull_policy: never
  # Reaps children and forwards signals, even to a process that has no handler yet.
  init: true
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']

x-telemetry-env: &telemetry-env
  LOG_LEVEL: ${LOG_LEVEL:-info}
  METRICS_TOKEN: ${METRICS_TOKEN:-}
  # The collector's address. If both are empty, tracing is off.
  OTEL_EXPORTER_OTLP_ENDPOINT: ${OTEL_EXPORTER_OTLP_ENDPOINT:-}
  OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: ${OTEL_EXPORTER_OTLP_TRACES_ENDPOINT:-}
  OTEL_EXPORTER_OTLP_HEADERS: ${OTEL_EXPORTER_OTLP_HEADERS:-}
  OTEL_RESOURCE_ATTRIBUTES: ${OTEL_RESOURCE_ATTRIBUTES:-}
  OTEL_TRACES_SAMPLER: ${OTEL_TRACES_SAMPLER:-}
  OTEL_TRACES_SAMPLER_ARG: ${OTEL_TRACES_SAMPLER_ARG:-}
  OTEL_SDK_DISABLED: ${OTEL_SDK_DISABLED:-}

x-service-env: &service-env
  <<: *telemetry-env
  # `on` lets anybody who can reach the two services break them on purpose.
  FAULTS: ${FAULTS:-off}
  PAYMENT_TOKEN: ${PAYMENT_TOKEN:-}
  INVENTORY_TOKEN: ${INVENTORY_TOKEN:-inventory-local-only}
  DATABASE_POOL_SIZE: ${DATABASE_POOL_SIZE:-}

x-proxy-env: &proxy-env
  OUTBOUND_PROXY: ${OUTBOUND_PROXY:-off}
  HTTPS_PROXY: ${HTTPS_PROXY:-}
  HTTP_PROXY: ${HTTP_PROXY:-}
  NO_PROXY: payment,inventory,${NO_PROXY:-}

x-order-env: &order-env
  <<: [*telemetry-env, *proxy-env]
  DATABASE_URL: postgres://orders:${ORDERS_DB_PASSWORD:-orders-local-only}@postgres:5432/orders
  TEMPORAL_ADDRESS: temporal:7233
  TEMPORAL_NAMESPACE: ${TEMPORAL_NAMESPACE:-default}
  TEMPORAL_UI_URL: ${TEMPORAL_UI_URL:-http://127.0.0.1:${TEMPORAL_UI_PORT:-8233}}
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
  PAYMENT_PROVIDER: ${PAYMENT_PROVIDER:-}
  # All four for the bundled service, and none for your own PAYMENT_URL: "none" overrides the rest of the list.
  PAYMENT_CAPABILITIES: ${PAYMENT_CAPABILITIES:-${PAYMENT_URL:+none,}pending,capture,refunds,changes}
  INVENTORY_CAPABILITIES: ${INVENTORY_CAPABILITIES:-${INVENTORY_URL:+none,}returns}
  # Passed on so that a value stops the start, and is not ignored.
  PAYMENT_EXTRA_CAPABILITIES: ${PAYMENT_EXTRA_CAPABILITIES:-}
  ORDER_CHECKS: ${ORDER_CHECKS:-}
  ORDER_STEPS: ${ORDER_STEPS:-}
  ORDER_STEP_WAIT_SECONDS: ${ORDER_STEP_WAIT_SECONDS:-86400}
  PAYMENT_CAPTURE: ${PAYMENT_CAPTURE:-automatic}
  PAYMENT_ACTION_TIMEOUT_SECONDS: ${PAYMENT_ACTION_TIMEOUT_SECONDS:-1800}

# Each Node process must pass /startupz, so `up --wait` fails if one cannot reach its migrated database.
x-health: &health
  interval: 10s
  timeout: 5s
  retries: 6
  start_period: 60s
  # Checks every second during the start, because other services wait for it.
  start_interval: 1s

services:
  postgres:
    <<: *keeps-running
    image: postgres:18.7-trixie
    # The API, the worker and the services use about 80 connections, and Temporal up to 120.
    command: [postgres, -c, max_connections=300]
    environment:
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:-postgres-local-only}
    volumes:
      # From 18 on the image keeps its data in a folder of the major version below this one.
      - postgres-data:/var/lib/postgresql
    healthcheck:
      <<: *health
      # Uses TCP, because during its setup Postgres listens only on a socket and is not ready.
      test: [CMD, pg_isready, --quiet, --host=127.0.0.1, --username=postgres]
    # A fast shutdown writes a checkpoint. If it is interrupted, the next start needs crash recovery.
    stop_grace_period: 60s

  # The image's /docker-entrypoint-initdb.d runs only once, so it would never finish an interrupted setup.
  databases:
    image: postgres:18.7-trixie
    entrypoint: [sh, /create-databases.sh]
    # Postgres needs no password from its own address, so this script can set a new one.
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
    image: temporalio/admin-tools:1.32.1
    # In a clone with a strict umask, only root can read the mounted files. So the server gets a copy of its own.
    user: root
    command: [sh, -c, 'install -m 644 /dynamic-config.yaml /config/ && sh /setup-schema.sh']
    env_file: deploy/temporal/server.env
    environment:
      POSTGRES_PWD: ${TEMPORAL_DB_PASSWORD:-temporal-local-only}
    volumes:
      - ./deploy/temporal/setup-schema.sh:/setup-schema.sh:ro
      - ./deploy/temporal/dynamic-config.yaml:/dynamic-config.yaml:ro
      - temporal-config:/config
    depends_on:
      databases: { condition: service_completed_successfully }
    logging: *logging

  temporal:
    <<: *keeps-running
    image: temporalio/server:1.32.1
    env_file: deploy/temporal/server.env
    environment:
      POSTGRES_PWD: ${TEMPORAL_DB_PASSWORD:-temporal-local-only}
      DYNAMIC_CONFIG_FILE_PATH: /config/dynamic-config.yaml
    ports: ['127.0.0.1:${TEMPORAL_PORT:-7233}:7233']
    volumes:
      - temporal-config:/config:ro
    depends_on:
      temporal-schema: { condition: service_completed_successfully }
    healthcheck:
      <<: *health
      # The image has no client. temporal-namespace waits until the server really responds.
      test: [CMD, nc, -z, 127.0.0.1, '7233']
    stop_grace_period: 30s

  temporal-namespace:
    image: temporalio/admin-tools:1.32.1
    user: root # as in temporal-schema
    command: [sh, /create-namespace.sh]
    environment:
      TEMPORAL_ADDRESS: temporal:7233
      TEMPORAL_NAMESPACE: ${TEMPORAL_NAMESPACE:-default}
      # At least IDEMPOTENCY_TTL_SECONDS. Three days let a restore after a weekend rebuild lost rows. Only the first `up`
      # reads it. To change it later: temporal operator namespace update --namespace default --retention 240h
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
    <<: *process
    build: .
    # Builds at each `up`. Otherwise Compose reuses an image that is older than the sources.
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
    <<: *process
    command: [node, dist/api/server.js]
    environment:
      <<: *order-env
      # If both are unset, the API decides whether the demo tokens work.
      API_KEYS: ${API_KEYS-unset}
      OPERATOR_KEYS: ${OPERATOR_KEYS-unset}
      RATE_LIMIT_PER_MINUTE: ${RATE_LIMIT_PER_MINUTE:-600}
      TRUST_PROXY: ${TRUST_PROXY:-}
      PUBLIC_URL: ${PUBLIC_URL:-}
      MAX_AMOUNT: ${MAX_AMOUNT:-}
      WAIT_SECONDS: ${WAIT_SECONDS:-10}
      ORDER_DEFAULTS: ${ORDER_DEFAULTS:-}
      # The API never calls Stripe. It reads the key because only a test key allows the demo tokens.
      STRIPE_SECRET_KEY: ${STRIPE_SECRET_KEY:-}
      STRIPE_WEBHOOK_SECRET: ${STRIPE_WEBHOOK_SECRET:-}
      # The API calls the inventory service only for the playground.
      FAULTS: ${FAULTS:-off}
      INVENTORY_URL: ${INVENTORY_URL:-http://inventory:3002}
      INVENTORY_TOKEN: ${FAULTS:+${INVENTORY_TOKEN:-inventory-local-only}}
    ports: ['127.0.0.1:${PORT:-3000}:3000']
    # Lets a URL name a service on this machine. Only Docker Desktop has this name by itself.
    extra_hosts: &this-machine ['host.docker.internal:host-gateway']
    depends_on: &order-servers
      migrate: { condition: service_completed_successfully }
      temporal-namespace: { condition: service_completed_successfully }
      # `up --wait` treats an exited service as a failure, unless another service depends on its exit.
      stock: { condition: service_completed_successfully }
      # Makes payment stop after the worker, which still needs it. `stock` does the same for inventory.
      payment: { condition: service_healthy }
    healthcheck:
      <<: *health
      test: [CMD, node, deploy/app/ready.js, 'http://127.0.0.1:3000/startupz', /readyz]
    # Longer than the API's own shutdown timeout of 15 s.
    stop_grace_period: 20s

  worker:
    <<: *process
    command: [node, dist/worker.js]
    environment:
      <<: *order-env
      # For the health check and Prometheus, inside this network.
      WORKER_PORT: 3100
      # Set both for worker versioning.
      TEMPORAL_DEPLOYMENT_NAME: ${TEMPORAL_DEPLOYMENT_NAME:-}
      TEMPORAL_WORKER_BUILD_ID: ${TEMPORAL_WORKER_BUILD_ID:-}
      INVENTORY_URL: ${INVENTORY_URL:-http://inventory:3002}
      INVENTORY_TOKEN: ${INVENTORY_TOKEN:-inventory-local-only}
    extra_hosts: *this-machine
    depends_on: *order-servers
    healthcheck:
      <<: *health
      test:
        - CMD-SHELL
        - node deploy/app/ready.js http://127.0.0.1:3100/startupz && node deploy/app/worker-polls.js
      # This check starts Node and a Temporal client, so it runs less often and gets more time.
      interval: 30s
      timeout: 15s
      start_interval: 5s
    # Keep it above STEP_TIMEOUT_MS + 17.5 s, the worker's own shutdown timeout, so that in-flight steps can finish.
    stop_grace_period: ${WORKER_STOP_GRACE:-40s}

  payment:
    <<: *process
    command: [node, dist/services/payment/server.js]
    environment:
      <<: [*service-env, *proxy-env]
      PAYMENT_DATABASE_URL: postgres://payment:${PAYMENT_DB_PASSWORD:-payment-local-only}@postgres:5432/payment
      PAYMENT_PROVIDER: ${PAYMENT_PROVIDER:-}
      STRIPE_SECRET_KEY: ${STRIPE_SECRET_KEY:-}
      # Without this line, a key in a file would go unnoticed, and the demo would confirm the orders.
      STRIPE_SECRET_KEY_FILE: ${STRIPE_SECRET_KEY_FILE:-}
      STRIPE_API_URL: ${STRIPE_API_URL:-}
      # Where a browser finds the demo's approval page, and where the service then notifies the API.
      PAYMENT_PUBLIC_URL: ${PAYMENT_PUBLIC_URL:-http://127.0.0.1:${PAYMENT_PORT:-3001}}
      ORDER_SAGA_URL: http://api:3000
    ports: ['127.0.0.1:${PAYMENT_PORT:-3001}:3001']
    depends_on: &service-servers
      migrate: { condition: service_completed_successfully }
    healthcheck:
      <<: *health
      test: [CMD, node, deploy/app/ready.js, 'http://127.0.0.1:3001/startupz', /readyz]
    stop_grace_period: 20s

  inventory:
    <<: *process
    command: [node, dist/services/inventory/server.js]
    environment:
      <<: *service-env
      INVENTORY_DATABASE_URL: postgres://inventory:${INVENTORY_DB_PASSWORD:-inventory-local-only}@postgres:5432/inventory
    ports: ['127.0.0.1:${INVENTORY_PORT:-3002}:3002']
    depends_on: *service-servers
    healthcheck:
      <<: *health
      test: [CMD, node, deploy/app/ready.js, 'http://127.0.0.1:3002/startupz', /readyz]
    stop_grace_period: 20s

  # Stocks the demo SKUs. It does not change a SKU that exists.
  stock:
    <<: *process
    restart: 'no'
    command: [node, deploy/app/seed-stock.js, DEFAULT=1000000, LOW=1, SOLD-OUT=0]
    environment:
      INVENTORY_URL: http://inventory:3002
      INVENTORY_TOKEN: ${INVENTORY_TOKEN:-inventory-local-only}
    depends_on:
      inventory: { condition: service_healthy }

networks:
  default:
    ipam:
      config:
        # Fixed so that TRUST_PROXY can name it, and outside the ranges that Docker assigns. A second copy on this
        # machine needs its own NETWORK_PREFIX.
        - subnet: ${NETWORK_PREFIX:-172.16.83}.0/24
          gateway: ${NETWORK_PREFIX:-172.16.83}.1

volumes:
  postgres-data:
  temporal-config:
