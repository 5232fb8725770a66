# The queues of a history shard are polled 20 times a second by default, which holds an order up at each of its steps.
# The same tuning as the embedded server's.
history.transferProcessorMaxPollRPS:
  - value: 2000
history.timerProcessorMaxPollRPS:
  - value: 2000
# A queue goes through all tasks since its last checkpoint whenever it reads new ones: each 2 s, not each 30.
history.transferProcessorUpdateAckInterval:
  - value: 2s
history.timerProcessorUpdateAckInterval:
  - value: 2s
# The lists are written up to a second late: an order that has ended by then is written there once, not twice.
history.visibilityProcessorMaxPollRPS:
  - value: 1
history.visibilityTaskBatchSize:
  - value: 1000
# Lets a start hand its first task to a worker in the same process. Changes nothing for the others.
system.enableEagerWorkflowStart:
  - value: true
