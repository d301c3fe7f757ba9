# The workload of the study destroy. Its files have RocketMQ's default size, and are still cached
# when they are deleted. reference.yaml explains the fields.
name: large-files

topics: 16
queues: 4
size: 8KiB
rate: 10k

groups:
  - name: tailing
lookups: 1000

log: 2GiB
file: 1GiB

duration: 27s  # two deletions
