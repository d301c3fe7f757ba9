name: starved
doc: one thread and two for the populate window, in runs that outlast the pages that the host still backs
# The binary is a build of the commit before the second thread.
seed: 3
blocks: 16
warmup: 1500ms
duration: 2s
cooldown: 20ms
primary: [append.own.p99.99]
ratios:
  - {name: "closed loop rate, tuned", of: {cell: closed.tuned, metric: append.rate}, to: {cell: closed.one-thread, metric: append.rate}}
  - {name: "closed loop rate, A/A", of: {cell: closed.one-thread+aa, metric: append.rate}, to: {cell: closed.one-thread, metric: append.rate}}
configs:
  - {name: one-thread, base: tuned, binary: one-thread}
  - {name: wide, base: tuned, binary: one-thread, set: {populateWindowBytes: 64MiB}}
  - {name: tuned}
scenarios:
  - {scenario: append, name: hogs, rate: 200k, pressure: cpu-hog=4}
  - {scenario: append, name: closed, warmup: 100ms, duration: 600ms, maxBytes: 2GiB, only: [one-thread, tuned]}
