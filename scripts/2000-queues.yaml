# half.yaml with 2,000 queues, all of which a consumer group reads from the oldest message on.
base: production
name: 2000-queues
topics: 500
groups:
  - {name: tailing}
  - {name: lagging, lag: oldest}
rate: 5k
lookups: 500
catchUp: 5MB/s
log: 3GiB
memory: 2GiB
file: 128MiB
duration: 20s
