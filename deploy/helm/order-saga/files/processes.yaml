# The facts of each process that no value changes. test/deploy/chart-render.test.ts compares them with the source.
# The processes with `service: true` get a Service.

api:
  script: dist/api/server.js
  port: 3000
  portVariable: PORT
  service: true
  # Not /readyz, which fails without Temporal or a worker, although reads and replays still work.
  readiness: /startupz

worker:
  script: dist/worker.js
  port: 3100
  portVariable: WORKER_PORT
  readiness: /readyz

payment:
  script: dist/services/payment/server.js
  port: 3001
  portVariable: PAYMENT_PORT
  service: true
  readiness: /readyz

inventory:
  script: dist/services/inventory/server.js
  port: 3002
  portVariable: INVENTORY_PORT
  service: true
  readiness: /readyz

migrate:
  script: dist/postgres/run-migrations.js
