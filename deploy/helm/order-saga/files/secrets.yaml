# The keys that the value `secrets` accepts, and the processes that get each file.
# A secret with `service` is mounted only if that bundled service is enabled.
# A variable X becomes X_FILE, unless `isPath` says that X itself names a file.
# `env` may set only a variable with `isPath` or `mayBePlain`.

DATABASE_URL: { to: [api, worker, migrate] }
PAYMENT_DATABASE_URL: { to: [payment, migrate], service: payment }
INVENTORY_DATABASE_URL: { to: [inventory, migrate], service: inventory }
API_KEYS: { to: [api] }
OPERATOR_KEYS: { to: [api] }
PAYMENT_TOKEN: { to: [api, worker, payment] }
# The API would need it only for the playground of FAULTS=on.
INVENTORY_TOKEN: { to: [worker, inventory] }
# The API would read it only to reject the demo tokens, which this chart never sets.
STRIPE_SECRET_KEY: { to: [payment] }
STRIPE_WEBHOOK_SECRET: { to: [api] }
METRICS_TOKEN: { to: [api, worker, payment, inventory] }
PAYLOAD_ENCRYPTION_KEYS: { to: [api, worker] }
OTEL_EXPORTER_OTLP_HEADERS: { to: [api, worker, payment, inventory], mayBePlain: true }
# For URLs with a password. The first two replace payment.url and inventory.url.
PAYMENT_URL: { to: [api, worker] }
INVENTORY_URL: { to: [api, worker] }
ORDER_CHECKS: { to: [api, worker], mayBePlain: true }
ORDER_STEPS: { to: [api, worker], mayBePlain: true }
HTTPS_PROXY: { to: [api, worker, payment], mayBePlain: true }
HTTP_PROXY: { to: [api, worker, payment], mayBePlain: true }
TEMPORAL_API_KEY: { to: [api, worker, migrate] }
TEMPORAL_TLS_CLIENT_CERT_PATH: { to: [api, worker, migrate], isPath: true }
TEMPORAL_TLS_CLIENT_KEY_PATH: { to: [api, worker, migrate], isPath: true }
TEMPORAL_TLS_SERVER_CA_CERT_PATH: { to: [api, worker, migrate], isPath: true }
NODE_EXTRA_CA_CERTS: { to: [api, worker, payment, inventory, migrate], isPath: true }
