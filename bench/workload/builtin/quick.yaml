# The workload of the default study: small, with enough lookups and deletions in one step to compare
# their latencies. production.yaml explains the fields.
name: quick

topics: 16
queues: 4
size: 1KiB

groups:
  - name: tailing
  - {name: lagging, topics: 4, lag: oldest}
catchUp: 10MB/s
lookups: 1000

log: 240MiB
file: 16MiB  # so that two locked files leave most of the memory to the page cache
memory: 160MiB

duration: 2.5s  # three or four deletions at 20,000 appends/s
