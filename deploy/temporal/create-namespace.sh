#!/bin/sh
# Creates TEMPORAL_NAMESPACE on TEMPORAL_ADDRESS with the search attributes, and waits until it is usable. It keeps the
# retention of an existing namespace, and the worker warns if that is too short. Safe to run again.
set -eu

: "${TEMPORAL_ADDRESS:?}" "${TEMPORAL_NAMESPACE:?}" "${TEMPORAL_RETENTION:?}"
# A server takes some seconds to start, and its namespace cache can take another minute.
PATIENCE_SECONDS=120
log=$(mktemp)
trap 'rm -f "$log"' EXIT

# Repeats a command each second until it succeeds. Prints its last output on a timeout.
until_works() {
  seconds=0
  until "$@" >"$log" 2>&1; do
    seconds=$((seconds + 1))
    if [ "$seconds" -ge "$PATIENCE_SECONDS" ]; then
      cat "$log" >&2
      return 1
    fi
    sleep 1
  done
}

# Checks before each attempt, because an attempt whose response was lost may have created it.
describe_or_create() {
  temporal operator namespace describe --namespace "$TEMPORAL_NAMESPACE" ||
    temporal operator namespace create --namespace "$TEMPORAL_NAMESPACE" \
      --retention "$TEMPORAL_RETENTION"
}

until_works temporal operator cluster health
until_works describe_or_create
# Also succeeds if they exist. A new namespace takes some seconds to reach every service.
until_works temporal operator search-attribute create --namespace "$TEMPORAL_NAMESPACE" \
  --name OrderId --type Keyword --name OrderStatus --type Keyword
# Until the server accepts the attributes in a query, it rejects workflows that carry them.
until_works temporal workflow count --namespace "$TEMPORAL_NAMESPACE" \
  --query 'OrderId = "none" and OrderStatus = "none"'
echo "namespace $TEMPORAL_NAMESPACE is ready"
