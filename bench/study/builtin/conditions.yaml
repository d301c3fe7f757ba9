# Does tuned lead everywhere? Each condition changes one thing in the default study, and the rate
# where that is necessary.
name: conditions
doc: the latencies of tuned against plain and RocketMQ in eleven conditions; 40 minutes; needs root, Java and Maven
workload: quick
rate: 5k
latencies: [append.deleting, append.other]

conditions:
  - {name: default}
  - {name: faster, rate: 45k}
  - {name: 8KiB, workload: {base: quick, name: 8KiB, size: 8KiB}, rate: 6k}
  - {name: ample, workload: {base: quick, name: ample, memory: 4GiB}}
  - {name: writer, pressure: page-writer=100MB/s}
  - {name: reader, pressure: page-reader=200MB/s}
  - {name: held, pressure: held-readers=8}
  # With read-ahead, more lookups would take too much of this disk.
  - {name: gp3, disk: gp3, workload: {base: quick, name: few-lookups, lookups: 100, duration: 4s}, rate: 10k}
  - {name: gp3-sync, disk: gp3, workload: {base: quick, name: sync, lookups: 100, duration: 4s, sync: true}, rate: 5k}
  - name: 1GiB-files  # which are still cached when they are deleted
    workload: {name: 1GiB-files, topics: 16, queues: 4, size: 8KiB, rate: 10k, groups: [{name: tailing}],
               lookups: 1000, log: 2GiB, file: 1GiB, duration: 27s}
  - {name: small-folios, disk: "gp3,iops=16000,rate=1000MiB/s,folios=small"}

configs:
  - {name: plain}
  - {name: rocketmq, in: [default, gp3]}
  - {name: tuned}
