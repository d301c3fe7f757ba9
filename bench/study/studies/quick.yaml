name: quick
doc: "a first look in about 60 s: append, dispatch, lookup by key and destruction of files, three configurations each"
# The four quantities that this lab exists for, each with three configurations between
# which it really differs. The others are compared with the first:
#
#   append     200,000 messages of 1 KiB per second: this engine, RocketMQ's defaults,
#              and this engine without the window that it populates ahead of the writer
#   dispatch   how long 50,000 per second take until they can be found: this engine, the
#              same with buffers that it commits every 50 ms, and RocketMQ's pool
#   lookup     by unique key: this engine, and the two ways in which it reads a log that
#              it takes to be cold, each with a system call; all of this log is in memory
#   destroy    how long a deleted file takes to be gone, with readers that hold it:
#              RocketMQ's defaults, this engine, and a file that is used again
#
# Dispatch and lookup leave out the configuration rocketmq, which runs the same code there
# as tuned; the study dispatch compares the two.
#
# A first configuration runs twice, so that each quantity has a noise floor of its own.
# It is therefore the steadiest one: on a virtual machine the tail of the appends of
# rocketmq varies sevenfold with what ran before (see prefault in the README).
# The first one of lookup runs once more with 800 ns in each operation, nearly as
# much again, which the study must find.
#
# Seven blocks are the fewest from which two configurations can be told from the first
# under Holm's correction: 2 * 2/2^7 < 0.05; so each scenario has one primary metric. The
# eighth is a reserve for a block that is dropped or does not fit. A block takes 7 s on two
# processors, and 10 s beside a compiler. The log of append stays within its first file.
seed: 1
blocks: 8
cooldown: 10ms
limit: 95s
primary: [append.own.p99.99, readable.service.p50, lookup.own.p50, expire.service.p50]
configs:
  - {name: rocketmq}
  - {name: tuned}
  - {name: no-window, base: tuned, set: {populate: none}}
  - {name: pwrite, base: tuned, set: {syncPath: pwrite, commitInterval: 50ms}}
  - {name: rocketmq-transient, set: {transientBufferBytes: 16MiB}}
  - {name: cold-populate, base: tuned, set: {coldRead: populate, coldAfterBytes: "1"}}
  - {name: cold-pread, base: tuned, set: {coldRead: pread, coldAfterBytes: "1"}}
  - {name: recycle, base: tuned, set: {destroy: recycle}}
scenarios:
  - scenario: append
    rate: 200k
    warmup: 100ms
    duration: 450ms
    set: {commitLogFileBytes: 160MiB}
    only: [tuned, rocketmq, no-window]
  - scenario: dispatch
    rate: 50k
    warmup: 20ms
    duration: 200ms
    set: {commitLogFileBytes: 32MiB}
    only: [tuned, pwrite, rocketmq-transient]
  - scenario: lookup
    maxBytes: 16MiB
    warmup: 20ms
    duration: 80ms
    control: 800ns
    set: {commitLogFileBytes: 32MiB, indexSlots: "100000"}
    only: [tuned, cold-populate, cold-pread]
  - scenario: destroy
    pressure: held-readers=4/2ms
    maxBytes: 16MiB
    duration: 100ms
    set: {commitLogFileBytes: 16MiB}
    only: [rocketmq, tuned, recycle]
