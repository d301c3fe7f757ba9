# Changes one setting of RocketMQ's store at a time. bench/BROKER-BUSY.md has our results.
name: rocketmq-settings
doc: what six of RocketMQ's settings each change in its store; 50 minutes
configs:
  - {name: rocketmq}
  - {name: pool, base: rocketmq, set: {transientStorePoolEnable: "true"}}
  - {name: warm-up, base: rocketmq, set: {warmMapedFileEnable: "true"}}
  - {name: no-read-ahead, base: rocketmq, set: {dataReadAheadEnable: "false"}}
  - {name: no-mmap, base: rocketmq, set: {writeWithoutMmap: "true"}}
  - {name: spin-lock, base: rocketmq, set: {useReentrantLockWhenPutMessage: "false"}}
  - {name: flush-100ms, base: rocketmq, set: {flushIntervalCommitLog: "100"}}
workload:
  base: production
  name: scattered
  rate: 4k  # the defaults then leave about half of two CPUs idle
  lookups: 300
  catchUp: 4MB/s
  log: 1536MiB
  memory: 960MiB
  file: 48MiB    # the pool's five buffers are as large as a quarter of the memory
  duration: 12s  # fills four files
fitDisks: true
