name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 3 * * 1'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

env:
  # The runner's `chromium` is a snapshot whose sandbox AppArmor blocks.
  CHROMIUM_PATH: /usr/bin/google-chrome

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          # The upgrade tests build the older releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      - run: .ci/run

  platforms:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      - run: npm install --global npm@12
      - run: npm ci
      - run: npm test
      - if: runner.os == 'Linux'
        run: npx mocha test/e2e/packages/{app,client,core}.test.ts

  slow:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    strategy:
      fail-fast: false
      matrix:
        script:
          - test -- integration
          - test -- release
          - test -- extended
          - test -- faults
          - test -- tutorial
          - test -- deploy
          - test -- stripe
          - test -- schema
          - test -- cluster
          - hammer -- ci
          - hammer -- mutants
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    env:
      TEST_SEED: random
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      - uses: actions/setup-go@v6
        with:
          go-version: '1.27'
          cache: false
      - uses: actions/setup-python@v6
        with:
          python-version: '3.15'
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - if: matrix.script == 'test -- deploy'
        id: tools
        uses: mamba-org/setup-micromamba@v3
        with:
          environment-name: deploy
          create-args: actionlint etcd kubernetes-helm kubernetes-server
      - if: matrix.script == 'test -- deploy'
        run: echo "${{ steps.tools.outputs.environment-path }}/bin" >> "$GITHUB_PATH"
      - if: matrix.script == 'test -- release'
        uses: mamba-org/setup-micromamba@v3
      - if: matrix.script == 'test -- extended'
        run: sudo apt-get update && sudo apt-get install --yes pgbouncer
      - run: npm ci
      - name: Run ${{ matrix.script }} as root
        # Postgres and some tests then run as other users, who must reach the checkout.
        run: |
          chmod o+x "$HOME"
          sudo --preserve-env env "PATH=$PATH" npm run ${{ matrix.script }}

  audit:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npm audit --omit=dev

  containers:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - run: npm test -- containers
