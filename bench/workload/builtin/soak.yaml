# The workload of "go run ./bench/check soak". It can keep two slow CPUs almost fully busy. Its
# lagging group reads four times catchUp from the disk. production.yaml explains the fields.
name: soak

topics: 16
queues: 4
size: 1KiB
rate: 50k

groups:
  - name: tailing
  - {name: lagging, topics: 4, lag: oldest}
catchUp: 25MB/s
lookups: 100

log: 2GiB
file: 256MiB
memory: 1GiB
duration: 5s
