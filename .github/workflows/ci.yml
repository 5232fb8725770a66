name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 75
    steps:
      - uses: actions/checkout@v6
        with:
          # The upgrade tests build the older releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
          cache: npm
      - run: .ci/run

  compose:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: docker compose up --wait
      - name: Place an order
        run: >-
          docker compose exec -T -e ORDER_SAGA_URL=http://api:3000 -e ORDER_SAGA_TOKEN=demo-token worker
          npx order-saga submit --user ada --amount 1000 --wait 60
      - name: Reach the API on its published port
        run: curl --fail-with-body --silent --show-error http://127.0.0.1:3000/readyz
      - if: failure()
        run: docker compose ps --all && docker compose logs --no-color
