# Compares synchronous with asynchronous flush, for the Go store and for RocketMQ's store. Add
# --baseline rocketmq to report for the verdicts between RocketMQ's two columns.
name: flush
blocks: 6
configs:
  - {name: tuned}
  - {name: durable, base: tuned, workload: {sync: true}}
  - {name: rocketmq}
  - {name: rocketmq-durable, base: rocketmq, workload: {sync: true}}
workload: {base: quick, size: 4KiB, log: 96MiB, file: 16MiB, memory: 512MiB, duration: 3s}
rate: 2k
