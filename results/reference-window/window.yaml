name: window
seed: 1
blocks: 10
warmup: 400ms
duration: 1s
cooldown: 20ms
primary: [append.own.p99.99]
configs: [{name: tuned}, {name: w64, base: tuned, set: {populateWindowBytes: 64MiB}}]
scenarios:
  - {scenario: append, name: hogs8, rate: 200k, pressure: cpu-hog=8}
  - {scenario: append, name: hogs, rate: 100k, size: 4KiB, pressure: cpu-hog=4}
