name: folklore-dirty-ratio
doc: "claim: dirty_ratio decides the tail"
# Claim:      A high vm.dirty_ratio keeps puts from blocking; the other side of the thread
#             expects a low one to smooth the spikes.
# Source:     https://github.com/alibaba/rocketmq/issues/453
# Test:       Sojourn p99 of puts that dirty 55 MiB between two flushes, with the machine's
#             limit, with 512 MiB and with 8 MiB. A pause hits few puts and delays many, hence
#             sojourn. The limit is that of a loop device (root, Linux 6.2, --dir on it). The
#             same kernel code pauses writers as for vm.dirty_ratio, which is left alone. It
#             does not show the writeback of a backlog of many GiB, other processes' dirty
#             pages, or the queue of a real disk.
# Prediction: It depends: a limit below what accumulates between two flushes makes the tail at
#             least twice as long, and one above it changes nothing.
# Verdict:    results/FOLKLORE.md
seed: 1
cooldown: 20ms
blocks: 7
warmup: 200ms
duration: 1s
primary: [append.sojourn.p99]
ratios:
  - name: 8 MiB to the machine's limit
    of: {cell: low.rocketmq, metric: append.sojourn.p99}
    to: {cell: machine.rocketmq, metric: append.sojourn.p99}
    atLeast: 2
  - name: 512 MiB to the machine's limit
    of: {cell: high.rocketmq, metric: append.sojourn.p99}
    to: {cell: machine.rocketmq, metric: append.sojourn.p99}
  - name: noise floor (A/A)
    of: {cell: machine.rocketmq+aa, metric: append.sojourn.p99}
    to: {cell: machine.rocketmq, metric: append.sojourn.p99}
configs:
  - {name: rocketmq, set: {commitLogFileBytes: 256MiB}}
scenarios:
  - {scenario: append, name: machine, rate: 100k}
  - {scenario: append, name: high, rate: 100k, pressure: dirty-limit=512MiB, only: [rocketmq]}
  - {scenario: append, name: low, rate: 100k, pressure: dirty-limit=8MiB, only: [rocketmq]}
