# The workload of the study capacity. It is a smaller version of production.yaml, which explains the
# fields. Its log is also larger than its memory, but its steps are much shorter.
name: small

topics: 16
queues: 4
size: 1KiB

groups:
  - name: tailing
  - {name: lagging, topics: 4, lag: oldest}
catchUp: 10MB/s
lookups: 100

log: 240MiB
file: 16MiB  # so that two locked files leave most of the memory to the page cache
memory: 160MiB

duration: 1.5s
