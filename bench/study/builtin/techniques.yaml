# Adds one technique at a time to plain. The techniques of tuned are in scripts/ablation.yaml.
name: techniques
doc: what mlock, warm-up and two madvise hints each change in plain; 30 minutes
configs:
  - {name: plain}
  - {name: mlock, base: plain, set: {memoryLock: "on"}}
  - {name: warm-up, base: plain, set: {warmUp: "on"}}
  - {name: willneed, base: plain, set: {advise: willneed}}
  - {name: random}
workload:
  base: production
  name: medium
  log: 3GiB
  memory: 2GiB
  file: 128MiB   # two locked files take an eighth of the memory
  duration: 20s  # fills six files
fitDisks: true
