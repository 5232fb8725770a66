# These settings change every namespace. If other teams use the server, agree on the six `history.*` settings first: they
# are global, and one delays everyone's visibility by up to a second. Limit the other four to your namespace, or fairness
# is switched on for the other teams' task queues too:
#
#   matching.enableFairness:
#     - value: true
#       constraints: { namespace: shop }

# The queues of a history shard are polled 20 times a second by default, which delays every step of an order.
# The same tuning as the embedded server's.
history.transferProcessorMaxPollRPS:
  - value: 2000
history.timerProcessorMaxPollRPS:
  - value: 2000
# Each read of a queue scans all tasks since its last checkpoint, so checkpoint every 2 s instead of every 30 s.
history.transferProcessorUpdateAckInterval:
  - value: 2s
history.timerProcessorUpdateAckInterval:
  - value: 2s
# Visibility lags by up to a second, so an order that ends by then is written once instead of twice.
history.visibilityProcessorMaxPollRPS:
  - value: 1
history.visibilityTaskBatchSize:
  - value: 1000
# Lets a start hand its first task to a worker in the same process. Changes nothing for the others.
system.enableEagerWorkflowStart:
  - value: true
# Lets a worker run the activity that it has just scheduled, without a trip through the task queue.
system.enableActivityEagerExecution:
  - value: true
# Tenants take turns in a backlog. Without this, one tenant's burst delays the others.
# With fairness on, a server before 1.32.1 can lose a task.
# On server 1.31 or newer, switch it on at any time. On 1.30, set matching.enableMigration first, which carries the
# queued tasks over. On 1.29, wait until the task queues are empty.
# Servers 1.29 and 1.30 ignore priorities until fairness is on.
# Server 1.29 cannot lower the priority of a call that keeps failing.
matching.enableFairness:
  - value: true
# Each repair lists workflows, so mass repairs exceed the default of 10 calls a second.
# Temporal Cloud allows a namespace 30, which cannot be raised.
frontend.namespaceRPS.visibility:
  - value: 100
