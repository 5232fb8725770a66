apiVersion: v2
name: order-saga
description: Order Saga's API, workers and services, on your own Postgres and Temporal
type: application
version: 0.10.0
appVersion: 0.10.0
# The `sleep` action of a preStop hook is on by default since 1.30.
kubeVersion: '>=1.30.0-0'
