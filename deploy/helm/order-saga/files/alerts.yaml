# Alert rules for Prometheus: list this file under `rule_files`. docs/alerts.md says what to do about each alert.
groups:
  - name: order-saga
    rules:
      - alert: OrderNeedsPerson
        expr: max(order_saga_orders_needing_attention{attention="compensation-stuck"}) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: '{{ $value }} orders need an operator: a compensation is stuck, and money or stock is held.'
          runbook: docs/alerts.md#orderneedsperson

      - alert: RefundNeedsOperator
        expr: sum(max by (attention) (order_saga_orders_needing_attention{attention=~"refund-stuck|refund-returned"})) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: '{{ $value }} orders need an operator: a refund or its restock is stuck, or a bank has returned a refund.'
          runbook: docs/alerts.md#refundneedsoperator

      - alert: RefundOwed
        # It leaves the shop's own handler of refund.failed time to replace the refund.
        expr: sum(max by (attention) (order_saga_orders_needing_attention{attention=~"refund-owed|restock-due"})) > 0
        for: 15m
        labels: { severity: warn }
        annotations:
          summary: '{{ $value }} orders need an operator: a failed refund is still owed, or its goods are not restocked.'
          runbook: docs/alerts.md#refundowed

      - alert: MoneyKept
        expr: max(order_saga_orders_needing_attention{attention="money-kept"}) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: '{{ $value }} orders need an operator: they are cancelled, but the provider holds the money.'
          runbook: docs/alerts.md#moneykept

      - alert: OrderOverpaid
        # It pages, because a bank transfer that has not left yet can still be stopped.
        expr: max(order_saga_orders_needing_attention{attention="overpaid"}) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: '{{ $value }} orders need an operator: their customers may be paid twice.'
          runbook: docs/alerts.md#orderoverpaid

      - alert: OrderDisputed
        expr: sum(increase(order_saga_money_changes_total{event="order.disputed"}[1h])) > 0
        labels: { severity: warn }
        annotations:
          summary: 'A payment is disputed, or its dispute has a new status.'
          runbook: docs/alerts.md#orderdisputed

      - alert: PaymentSweepBehind
        expr: max(order_saga_payment_sweep_lag_seconds) > 900
        for: 2m
        labels: { severity: warn }
        annotations:
          summary: 'Orders may miss refunds and disputes of the last {{ $value | humanizeDuration }}.'
          runbook: docs/alerts.md#paymentsweepbehind

      - alert: PaymentNeedsOperator
        expr: sum by (reason) (increase(order_saga_payment_alerts_total[1h])) > 0
        labels: { severity: page }
        annotations:
          summary: 'The payment provider needs an operator: {{ $labels.reason }}.'
          runbook: docs/alerts.md#paymentneedsoperator

      - alert: WebhookEndpointFails
        expr: max by (state) (order_saga_webhook_endpoints) > 0
        for: 15m
        labels: { severity: warn }
        annotations:
          summary: '{{ $value }} webhook endpoints are {{ $labels.state }}, so their tenants miss events.'
          runbook: docs/alerts.md#webhookendpointfails

      - alert: WebhooksBehind
        # A recovery queues old events, which count with their full age, and needs some minutes to send them.
        # A receiver that takes 2 seconds gets only 5 events per second.
        expr: max(order_saga_oldest_webhook_seconds) > 300
        for: 15m
        labels: { severity: warn }
        annotations:
          summary: 'A webhook event from {{ $value | humanizeDuration }} ago still waits for its first attempt.'
          runbook: docs/alerts.md#webhooksbehind

      - alert: UndoFails
        # A restart can cause two minutes of failures, and each stays in the window for five more.
        # Keep `for` above that sum, and below ATTENTION_AFTER_SECONDS.
        expr: sum by (step) (rate(order_saga_step_duration_seconds_count{direction="undo",result!="done"}[5m])) > 0
        for: 10m
        labels: { severity: warn }
        annotations:
          summary: 'Compensations of {{ $labels.step }} are failing. After ATTENTION_AFTER_SECONDS their orders need an operator.'
          runbook: docs/alerts.md#undofails

      - alert: OrdersDoNotEnd
        expr: max(order_saga_orders_needing_attention{attention="overdue"}) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: '{{ $value }} orders need an operator: they or their refunds are open past all deadlines, or their workflow keeps failing.'
          runbook: docs/alerts.md#ordersdonotend

      - alert: ServiceFails
        # Counts attempts, because a failed order is counted only after its compensation, which needs the same service.
        # Keep `for` above STEP_DEADLINE_MS plus the window, so that a single order in a quiet hour pages nobody.
        # Without Retry-After, a step can end one retry delay before that deadline: by default, after 270 seconds.
        expr: >-
          sum by (step)
          (rate(order_saga_step_duration_seconds_count{direction="forward",step!~"refund|restock",result=~"unknown|rejected|limited"}[2m])) > 0
          unless sum by (step)
          (rate(order_saga_step_duration_seconds_count{direction="forward",result=~"done|refused|pending"}[2m])) > 0
        for: 8m
        labels: { severity: page }
        annotations:
          summary: 'No order gets past the {{ $labels.step }} step.'
          runbook: docs/alerts.md#servicefails

      - alert: StepFails
        # In a busy shop, this pages before STEP_DEADLINE_MS cancels the first orders. Keep the window at two scrapes or more.
        expr: >-
          max by (step) (order_saga_failing_orders) >= 5
          unless sum by (step)
          (rate(order_saga_step_duration_seconds_count{direction="forward",result=~"done|refused|pending"}[2m])) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: '{{ $value }} orders are failing at the {{ $labels.step }} step, and none gets past it.'
          runbook: docs/alerts.md#stepfails

      - alert: CheckoutPaused
        expr: max by (who) (order_saga_paused_seconds) > 1800
        labels: { severity: page }
        annotations:
          summary: '{{ $labels.who }} paused the checkout {{ $value | humanizeDuration }} ago, and it still takes no orders.'
          runbook: docs/alerts.md#checkoutpaused

      - alert: StepsWaitForLimit
        # The histogram's bounds are 10, 100 and 1000 s. A step leaves the queue after STEP_DEADLINE_MS, and joins it again.
        # So if that deadline is 100 s or less, compare with 10.
        expr: >-
          histogram_quantile(0.9, sum by (le, task_queue)
          (rate(temporal_activity_schedule_to_start_latency_seconds_bucket{task_queue=~".+/overflow/.+"}[5m]))) > 100
        for: 2m
        labels: { severity: warn }
        annotations:
          summary: 'Steps wait for minutes in {{ $labels.task_queue }}, because that service returns 429.'
          runbook: docs/alerts.md#stepswaitforlimit

      - alert: ServiceUnavailable
        # A service was down, or has not ended its wait. Only a payment expires because of the customer.
        expr: >-
          sum by (reason)
          (increase(order_saga_orders_ended_total{reason=~".+-(unavailable|expired)",reason!="payment-expired"}[10m])) > 0
        labels: { severity: warn }
        annotations:
          summary: 'Orders failed and were compensated: {{ $labels.reason }}.'
          runbook: docs/alerts.md#serviceunavailable

      - alert: ApiFails
        # 502 is an order's outcome, which ServiceUnavailable covers. A restart stays below 1%.
        expr: >-
          sum(rate(order_saga_http_request_duration_seconds_count{route=~"/orders.*",status=~"5..",status!="502",slug!="orders-paused"}[5m]))
          / sum(rate(order_saga_http_request_duration_seconds_count{route=~"/orders.*",slug!="orders-paused"}[5m])) > 0.01
        for: 5m
        labels: { severity: page }
        annotations:
          summary: '{{ $value | humanizePercentage }} of order requests fail with a server error.'
          runbook: docs/alerts.md#apifails

      - alert: Overloaded
        # The processes are at capacity, or a caller exceeds RATE_LIMIT_PER_MINUTE.
        expr: sum by (slug) (rate(order_saga_problems_total{slug=~"overloaded|rate-limited"}[5m])) > 0
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: 'The API is turning requests away: {{ $labels.slug }}.'
          runbook: docs/alerts.md#overloaded

      - alert: NoWorker
        # Counts the scheduled reconciler runs, including failed ones, because pollers may belong to other applications.
        # Keep the window above the Schedule's interval: 4 minutes, or RECONCILE_INTERVAL_SECONDS if that is longer.
        expr: >-
          absent(temporal_activity_execution_latency_seconds_count{workflow_type="reconcileOrders"})
          or sum(increase(temporal_activity_execution_latency_seconds_count{workflow_type="reconcileOrders"}[5m])) == 0
        for: 5m
        labels: { severity: page }
        annotations:
          summary: 'No worker is running: orders are accepted, but make no progress.'
          runbook: docs/alerts.md#noworker

      - alert: WorkersBehind
        # 5 s is the workflow task timeout. The last line leaves out the task queues of other applications.
        expr: >-
          histogram_quantile(0.99, sum by (le, task_queue)
          (rate(temporal_workflow_task_schedule_to_start_latency_seconds_bucket[5m]))) > 5
          and on (task_queue) temporal_workflow_completed_total{workflow_type="reconcileOrders"}
        for: 5m
        labels: { severity: warn }
        annotations:
          summary: 'Tasks wait {{ $value | humanizeDuration }} for a worker.'
          runbook: docs/alerts.md#workersbehind

      - alert: OpenOrdersUnknown
        expr: absent(order_saga_open_orders)
        for: 2m
        labels: { severity: page }
        annotations:
          summary: 'No API reports open orders: none is up, or none reaches Postgres.'
          runbook: docs/alerts.md#openordersunknown

      - alert: ReconcilerFails
        # Counts failures of single orders and of whole runs. Keep the window above the interval of the Schedule,
        # or the alert never fires.
        expr: >-
          sum(increase(order_saga_healed_orders_total{what="failed"}[5m])) > 0
          or sum(increase(temporal_workflow_failed_total{workflow_type="reconcileOrders"}[5m])) > 0
        for: 15m
        labels: { severity: warn }
        annotations:
          summary: 'The reconciler cannot recover interrupted orders.'
          runbook: docs/alerts.md#reconcilerfails

      - alert: RetentionTooShort
        expr: max(order_saga_key_ttl_seconds - order_saga_history_retention_seconds) > 0
        labels: { severity: warn }
        annotations:
          summary: 'The retention of the namespace is shorter than IDEMPOTENCY_TTL_SECONDS.'
          runbook: docs/alerts.md#retentiontooshort
