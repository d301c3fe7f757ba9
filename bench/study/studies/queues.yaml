name: queues
doc: whether tuned sustains 50,000 messages/s on 100,000 queues with 4,096 open files; about 9 min
# Filling the log creates the queues, so they all exist when the measurement begins. The run is long
# enough for every queue to be written to disk once. The memory is all anonymous memory of the
# process at the end of the run, which includes the heap and the load generator.
seed: 1
blocks: 6
warmup: 200ms
cooldown: 50ms
aa: false
configs:
  - {name: tuned}
scenarios:
  - name: queues
    pressure: open-files=4096
    workload: {name: queues, topics: 1000, queues: 100, rate: 50k, groups: [{name: tailing}], log: 1GiB, steady: 20s}
targets:
  - name: 100,000 queues with 4,096 open files
    ratios:
      - {name: end-to-end p99, of: {cell: queues.tuned, metric: end_to_end/steady.response.p99}, plus: 100ms, atMost: 1}
      - {name: memory, of: {cell: queues.tuned, metric: steady.memory_bytes}, plusBytes: 256MiB, atMost: 1}
