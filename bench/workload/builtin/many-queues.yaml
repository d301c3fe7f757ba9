# Many queues of very different sizes compete with the log for little memory. production.yaml
# explains the basic fields.
name: many-queues

topics: 50
queues: 4
skew: 1                     # topic number i gets a share of the messages proportional to 1/i
size: 128x6,1KiBx3,8KiBx1   # six in ten bodies have 128 bytes, and so on; 256-4KiB is a range
tags: 8                     # equally frequent
delayed: 0.02               # the share of messages that are delivered 1 s later

groups:
  - name: tailing
  - name: filtered
    tags: 2  # accepts the first 2 of the 8 tags
  - {name: lagging, topics: 4, lag: oldest}
catchUp: 50MB/s
lookups: 100

log: 512MiB
file: 32MiB
memory: 192MiB

duration: 3s
