# A shop that charges through Stripe. order-saga/values.yaml explains every value.
image:
  repository: registry.example.com/order-saga
temporal:
  address: temporal-frontend.temporal:7233
payment:
  provider: stripe
secrets:
  DATABASE_URL: { name: order-saga }
  PAYMENT_DATABASE_URL: { name: order-saga }
  INVENTORY_DATABASE_URL: { name: order-saga }
  API_KEYS: { name: order-saga }
  OPERATOR_KEYS: { name: order-saga }
  PAYMENT_TOKEN: { name: order-saga }
  INVENTORY_TOKEN: { name: order-saga }
  METRICS_TOKEN: { name: order-saga }
  STRIPE_SECRET_KEY: { name: stripe, key: secret-key }
  STRIPE_WEBHOOK_SECRET: { name: stripe, key: webhook-secret }
env:
  STEP_TIMEOUT_MS: '10000'
