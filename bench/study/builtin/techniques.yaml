# When each technique helps, and what it costs otherwise. The row and the condition in which it should
# help were chosen before the measurement. Five are taken away from tuned and four are added to plain,
# one at a time. In tuned, those four would have little to act on: its pages are faulted in and
# dropped by the store itself, and it reads old data without the mapping.
name: techniques
doc: when mlock, each madvise hint and warm-up help, and when they hurt; 25 minutes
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
  - name: sync
    workload: {<<: *quick, name: sync, sync: true}
    rate: 20k
  - name: held
    pressure: held-readers=8
    rate: 20k

configs:
  - {name: plain, in: [default, ample, writer, lookups]}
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

  - {name: tuned, in: [default, ample, sync, held]}
  - name: tuned-no-window
    base: tuned
    set: {populate: none}
    in: [default, ample]
    technique: {name: MADV_POPULATE_WRITE, needs: prefaulting, helps: append.service, removedFrom: tuned}
  # advise=hugepage also turns read-ahead off, so advise=normal would change two things.
  - name: tuned-small-pages
    base: tuned
    set: {advise: random}
    in: [default, ample]
    technique: {name: MADV_HUGEPAGE, needs: huge pages, helps: append, removedFrom: tuned}
  - name: tuned-cached
    base: tuned
    set: {coldRead: fault}
    in: [default]
    technique: {name: DONTNEED + O_DIRECT, needs: direct I/O, helps: append, removedFrom: tuned}
  - name: tuned-sparse
    base: tuned
    set: {allocate: sparse}
    in: [default, sync]
    technique: {name: fallocate, needs: reserved blocks, helps: append, removedFrom: tuned}
  - name: tuned-blocking
    base: tuned
    set: {destroy: blocking}
    in: [default, held]
    technique: {name: background destroy, helps: destroy, removedFrom: tuned}
