# Each put waits until its messages are on disk, so the reads of a lagging group delay the producers
# directly. production.yaml explains the basic fields.
name: durable

topics: 16
queues: 4
size: 1KiB
sync: true
producers: 64   # concurrent puts, which share one flush
batch: 4        # messages per put

groups:
  - name: tailing
  - {name: lagging, topics: 4, lag: oldest}
catchUp: 100MB/s
lookups: 100

log: 1GiB
file: 64MiB
memory: 512MiB

duration: 5s
