name: quick
doc: a first look at append, dispatch, lookup by key and file deletion (the dispatch and deletion comparisons measure timers); about 60 s
# Four scenarios, each with three configurations. The first configuration of a scenario is the
# baseline for the other two.
#
#   append     Writes 200,000 messages of 1 KiB per second. Compares this engine's defaults (tuned),
#              RocketMQ's defaults, and tuned without prefaulting pages ahead of the writer.
#   dispatch   Measures the time until a message is readable, at 50,000 messages per second.
#              Compares tuned, tuned with write buffers that are committed every 50 ms, and
#              RocketMQ's transient pool, which is committed every 200 ms.
#   lookup     Finds messages by unique key. Compares tuned with the two read methods for cold data,
#              each of which makes a system call. The whole log is in memory.
#   destroy    Measures the time to delete a file while readers hold it. Compares RocketMQ's
#              defaults, tuned, and recycling the file.
#
# Two of these comparisons do not measure the speed of the store:
#
#   dispatch   The comparison measures the commit timers. A buffered message becomes readable only
#              at the next commit, so its median delay is about half of the commit interval.
#   destroy    The comparison measures the harness's retry interval. With RocketMQ's defaults a held
#              file cannot be deleted, and the harness waits 100 ms before it tries again.
#
# The dispatch and lookup scenarios omit the rocketmq configuration, which runs the same code as
# tuned in them. The built-in study named dispatch compares those two.
#
# Each baseline runs twice, which gives its scenario a noise floor, so the baseline should be the
# most stable configuration. On a virtual machine, the append tail latency of rocketmq varies by a
# factor of 7 depending on what ran before (see prefault in bench/README.md). As a positive control,
# the lookup baseline also runs with 800 ns added to each operation, which nearly doubles its time.
# The study must detect that difference.
#
# With Holm's correction, two comparisons against one baseline need at least seven blocks, because
# 2 * 2/2^7 < 0.05. Each scenario therefore has only one primary metric. The eighth block is a spare
# in case one is dropped or does not fit the time limit. A block takes 7 s on two CPUs, or 10 s
# while a compiler is running. The append scenario stays within the first commit log file.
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
