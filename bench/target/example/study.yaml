# Compares the store in store.py with this engine:
#
#   go run ./cmd/loadgen study bench/target/example/study.yaml
name: example
doc: a naive store in Python against tuned
configs:
  - {name: tuned}
  - {name: python, command: python3 ./store.py}
workload:
  topics: 4
  queues: 4
  groups: [{name: tailing}]
  lookups: 100
  log: 64MiB
  file: 16MiB
