# When each technique helps plain, and what it costs otherwise. The row and the condition in which it
# should help were chosen before the measurement. The techniques of tuned need a real size, and are
# in scripts/ablation.yaml.
name: techniques
doc: when mlock, warm-up and two madvise hints help plain, and when they hurt
workload: &quick  # a heavier form of the built-in one
  name: quick
  topics: 16
  queues: 4
  size: 1KiB
  groups: [{name: tailing}, {name: lagging, topics: 4, lag: oldest}]
  lookups: 1000
  log: 240MiB
  file: 16MiB
  memory: 160MiB
  duration: 2.5s
rate: 10k

conditions:
  - name: default
  - name: ample  # memory, with large files and a fast writer
    workload: {<<: *quick, name: ample, size: 8KiB, file: 128MiB, log: 256MiB, memory: 4GiB}
  - name: writer
    pressure: page-writer=100MB/s
  - name: lookups  # are the only reads of old data
    workload: {<<: *quick, name: lookups, groups: [{name: tailing}]}
    rate: 20k

configs:
  - {name: plain}
  - name: plain-mlock
    base: plain
    set: {memoryLock: "on"}
    in: [default, writer]
    technique: {name: mlock, helps: append.service, addedTo: plain}
  - name: plain-warm
    base: plain
    set: {warmUp: "on"}
    in: [default, ample]
    technique: {name: warm-up, helps: append.service, addedTo: plain}
  - name: plain-willneed
    base: plain
    set: {advise: willneed}
    in: [default, ample]
    technique: {name: MADV_WILLNEED, helps: append.service, addedTo: plain}
  - name: plain-random
    base: plain
    set: {advise: random}
    in: [default, lookups]
    technique: {name: MADV_RANDOM, helps: lookup, addedTo: plain}
