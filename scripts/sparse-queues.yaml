# A second workload for the study rocketmq-settings, without lookups. Four consumer groups of sparse
# queues catch up from different places in the log. They read different numbers of topics, so that
# one group does not find all of its messages in the page cache because of another.
base: production
name: sparse-queues
topics: 128
groups:
  - {name: tailing}
  - {name: first, topics: 1, lag: 1280MiB}
  - {name: second, topics: 2, lag: 1536MiB}
  - {name: third, topics: 3, lag: 1792MiB}
  - {name: fourth, topics: 4, lag: oldest}
rate: 4k
lookups: 0
catchUp: 1MB/s
log: 2GiB
memory: 768MiB
file: 48MiB  # RocketMQ flushes one file per interval, so it would fall behind with smaller files
duration: 12s
