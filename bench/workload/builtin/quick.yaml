# The workload of the default study: small, with enough lookups and deletions in one step to compare
# their latencies. production.yaml explains the fields.
name: quick

topics: 16
queues: 4
size: 1KiB

groups:
  - name: tailing
  - {name: lagging, topics: 4, lag: oldest}
# With read-ahead, these reads load over 100 MB/s. Three times as many saturate two CPUs.
catchUp: 3MB/s
lookups: 300

# About a fifth of the log is cached. Near one half, the median lookup would flip between a cache
# hit and a read from the disk.
log: 224MiB
memory: 112MiB
file: 4MiB  # two locked files fit the usual "ulimit -l" of 8 MiB

duration: 2s  # two or three deletions at 5,000 appends/s
