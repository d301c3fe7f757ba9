name: wide
doc: populate windows of 16 and 64 MiB beside four hogs, in runs that outlast the pages that the host still backs
seed: 4
blocks: 14
warmup: 1500ms
duration: 1s
cooldown: 20ms
primary: [append.own.p99.99]
configs:
  - {name: 16MiB, base: tuned, set: {populateWindowBytes: 16MiB}}
  - {name: 64MiB, base: tuned, set: {populateWindowBytes: 64MiB}}
scenarios:
  - {scenario: append, rate: 200k, pressure: cpu-hog=4}
