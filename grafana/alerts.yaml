# Alert rules for Prometheus: name this file under `rule_files`. What each one means and what to do is in docs/operations.md.
groups:
  - name: order-saga
    rules:
      - alert: OrderNeedsPerson
        expr: max(order_saga_open_orders{status="needs_attention"}) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: '{{ $value }} orders need a person: an undo does not get through, and money or goods are held.'
          runbook: docs/operations.md#orderneedsperson

      - alert: RefundNeedsOperator
        expr: max(order_saga_attention_refunds) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: '{{ $value }} refunds of confirmed orders need an operator.'
          runbook: docs/operations.md#refundneedsoperator

      - alert: PaymentNeedsOperator
        expr: sum by (reason) (increase(order_saga_payment_alerts_total[1h])) > 0
        labels: { severity: page }
        annotations:
          summary: 'The payment provider disagrees with an order: {{ $labels.reason }}.'
          runbook: docs/operations.md#paymentneedsoperator

      - alert: UndoFails
        # A minute of failures is a restart; five are not.
        expr: sum by (step) (rate(order_saga_step_duration_seconds_count{direction="undo",result!="done"}[5m])) > 0
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: 'Undos of {{ $labels.step }} fail. After ATTENTION_AFTER_SECONDS their orders need a person.'
          runbook: docs/operations.md#undofails

      - alert: OrdersDoNotEnd
        # Two steps of STEP_DEADLINE_MS each, then ATTENTION_AFTER_SECONDS of an undo: raise these together.
        expr: >-
          max by (status) (order_saga_oldest_open_order_seconds{status="processing"}) > 600
          or max by (status) (order_saga_oldest_open_order_seconds{status="compensating"}) > 1800
        for: 1m
        labels: { severity: page }
        annotations:
          summary: 'An order has been {{ $labels.status }} for {{ $value | humanizeDuration }}.'
          runbook: docs/operations.md#ordersdonotend

      - alert: ServiceFails
        # Attempts, as orders are counted only once they are undone, for which they need the same service. To hold for
        # longer than STEP_DEADLINE_MS and its window, lest the one order of a quiet hour wakes somebody.
        expr: >-
          sum by (step)
          (rate(order_saga_step_duration_seconds_count{direction="forward",step!~"refund|restock",result=~"unknown|rejected"}[2m])) > 0
          unless sum by (step)
          (rate(order_saga_step_duration_seconds_count{direction="forward",result=~"done|refused|pending"}[2m])) > 0
        for: 8m
        labels: { severity: page }
        annotations:
          summary: 'No order gets past {{ $labels.step }}: nothing is sold.'
          runbook: docs/operations.md#servicefails

      - alert: ServiceUnavailable
        expr: >-
          sum by (reason)
          (increase(order_saga_orders_ended_total{reason=~"payment-unavailable|inventory-unavailable|capture-unavailable"}[10m])) > 0
        labels: { severity: warn }
        annotations:
          summary: 'Orders were given up and undone: {{ $labels.reason }}.'
          runbook: docs/operations.md#serviceunavailable

      - alert: ApiFails
        # 502 is the outcome of an order, for ServiceUnavailable; one of a hundred others is more than a restart.
        expr: >-
          sum(rate(order_saga_http_request_duration_seconds_count{route=~"/orders.*",status=~"5..",status!="502"}[5m]))
          / sum(rate(order_saga_http_request_duration_seconds_count{route=~"/orders.*"}[5m])) > 0.01
        for: 5m
        labels: { severity: page }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the requests for orders are answered with an error of ours.'
          runbook: docs/operations.md#apifails

      - alert: Overloaded
        # More than the processes can do, or more than RATE_LIMIT_PER_MINUTE lets one caller send.
        expr: sum by (slug) (rate(order_saga_problems_total{slug=~"overloaded|rate-limited"}[5m])) > 0
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: 'Clients are refused and told to come back: {{ $labels.slug }}.'
          runbook: docs/operations.md#overloaded

      - alert: NoWorker
        # The reconciler's rounds: other people's workers poll too, and one of ours may poll where no orders are. Rounds
        # that fail count as well, for ReconcilerFails. Keep the window above the Schedule's interval, which is 4 minutes
        # or RECONCILE_INTERVAL_SECONDS if that is longer.
        expr: >-
          absent(temporal_activity_execution_latency_seconds_count{workflow_type="reconcileOrders"})
          or sum(increase(temporal_activity_execution_latency_seconds_count{workflow_type="reconcileOrders"}[5m])) == 0
        for: 5m
        labels: { severity: page }
        annotations:
          summary: 'No worker gets on: orders are taken, and none goes on.'
          runbook: docs/operations.md#noworker

      - alert: WorkersBehind
        # 5 s is the time that a workflow task may take: above it, tasks are lost and done again. Other people's queues may
        # be in here too: ours are those on which the reconciler runs.
        expr: >-
          histogram_quantile(0.99, sum by (le, task_queue)
          (rate(temporal_workflow_task_schedule_to_start_latency_seconds_bucket[5m]))) > 5
          and on (task_queue) temporal_workflow_completed_total{workflow_type="reconcileOrders"}
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: 'Tasks wait {{ $value | humanizeDuration }} for a worker.'
          runbook: docs/operations.md#workersbehind

      - alert: OpenOrdersUnknown
        expr: absent(order_saga_open_orders)
        for: 2m
        labels: { severity: page }
        annotations:
          summary: 'No API tells of open orders: none is up, or none reaches Postgres.'
          runbook: docs/operations.md#openordersunknown

      - alert: ReconcilerFails
        # Single orders, or whole rounds. Here, too, the window must be above two RECONCILE_INTERVAL_SECONDS: failures
        # would seem to pass otherwise.
        expr: >-
          sum(increase(order_saga_healed_orders_total{what="failed"}[5m])) > 0
          or sum(increase(temporal_workflow_failed_total{workflow_type="reconcileOrders"}[5m])) > 0
        for: 15m
        labels: { severity: warn }
        annotations:
          summary: 'Orders that were cut short can not be driven on.'
          runbook: docs/operations.md#reconcilerfails

      - alert: RetentionTooShort
        expr: max(order_saga_key_ttl_seconds - order_saga_history_retention_seconds) > 0
        labels: { severity: warn }
        annotations:
          summary: 'Temporal forgets a workflow before its key expires.'
          runbook: docs/operations.md#retentiontooshort
