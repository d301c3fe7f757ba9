name: quick
doc: "a first look in about 80 s: append, dispatch, lookup by key and destruction of files, three configurations each"
# The four quantities that this lab exists for, each with three configurations between
# which it really differs:
#
#   append     200,000 messages of 1 KiB per second: RocketMQ's defaults, RocketMQ with
#              warmed and locked files, this engine
#   dispatch   how long 50,000 per second take until they can be found: RocketMQ's
#              defaults, its pool of transient buffers, this engine
#   lookup     by unique key: RocketMQ's defaults, this engine, and with so few hash
#              slots that keys share them
#   destroy    how long a deleted file takes to be gone, with readers that hold it:
#              RocketMQ's defaults, this engine, and a file that is used again
#
# A first configuration runs twice, so that each quantity has a noise floor of its own;
# the first one of lookup runs once more with 200 ns in each operation, some 30 to 40 %,
# which the study must find.
#
# Seven blocks are the fewest from which two configurations can be told from the first
# under Holm's correction: 2 * 2/2^7 < 0.05; so each scenario has one primary metric. A
# block takes 6 s for windows and, on two processors, 4 s for processes and files; beside
# other work more. The flush of every 500 ms falls into the window of append, whose log
# stays within its first file, and a commit of transient buffers into that of
# dispatch.
seed: 1
blocks: 7
cooldown: 20ms
limit: 95s
primary: [append.own.p99.99, readable.service.p99, lookup.own.p50, expire.service.p50]
configs:
  - {name: rocketmq}
  - {name: rocketmq-warm}
  - {name: rocketmq-transient, set: {commitLogFileBytes: 64MiB, transientBufferBytes: 64MiB}}
  - {name: tuned}
  - {name: few-slots, base: tuned, set: {indexSlots: "100"}}
  - {name: recycle, base: tuned, set: {destroy: recycle}}
scenarios:
  - scenario: append
    rate: 200k
    warmup: 100ms
    duration: 450ms
    set: {commitLogFileBytes: 160MiB}
    only: [rocketmq, rocketmq-warm, tuned]
  - scenario: dispatch
    rate: 50k
    warmup: 50ms
    duration: 350ms
    set: {commitLogFileBytes: 64MiB}
    only: [rocketmq, rocketmq-transient, tuned]
  - scenario: lookup
    maxBytes: 32MiB
    warmup: 50ms
    duration: 150ms
    control: 200ns
    set: {commitLogFileBytes: 64MiB}
    only: [rocketmq, few-slots, tuned]
  - scenario: destroy
    pressure: held-readers=4/2ms
    maxBytes: 32MiB
    duration: 200ms
    set: {commitLogFileBytes: 32MiB}
    only: [rocketmq, recycle, tuned]
