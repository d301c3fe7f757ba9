# The workload of the default study. It has the rates of reference.yaml, which explains the fields,
# but a quarter of its log and much shorter phases.
name: small

topics: 16
queues: 4
size: 1KiB
rate: 50k

groups:
  - name: tailing
  - {name: lagging, topics: 4, lag: oldest, rate: 100MB/s}
lookups: 100

log: 512MiB
file: 32MiB  # small enough that retention deletes files in both phases
memory: 320MiB

steady: 1200ms
catchUp: 1600ms
