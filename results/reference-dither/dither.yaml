name: dither
doc: how much the tail of a put varies from run to run, with a plain schedule and with a dithered one
# loadgen-before is a build of the commit before "pace: a constant rate keeps no step with the kernel's tick".
seed: 1
blocks: 24
warmup: 100ms
duration: 450ms
cooldown: 10ms
aa: false
primary: [append.own.p99.99]
configs:
  - {name: plain, base: tuned, binary: loadgen-before}
  - {name: dithered, base: tuned}
scenarios:
  - {scenario: append, rate: 200k, set: {commitLogFileBytes: 160MiB}}
