name: folklore-dirty-ratio
doc: "claim: vm.dirty_ratio determines tail latency"
# Claim:      A high vm.dirty_ratio prevents puts from blocking. Others in the same discussion
#             expect a low value to reduce latency spikes.
# Source:     https://github.com/alibaba/rocketmq/issues/453
# Test:       Compare the p99 sojourn time of puts that dirty 55 MiB between flushes, under the
#             machine's dirty limit and under limits of 512 MiB and 8 MiB. Sojourn time is used
#             because a pause blocks few puts but delays many. The limit is set on a loop device
#             (this needs root, Linux 6.2, and --dir on that device). vm.dirty_ratio is not changed,
#             but the same kernel code throttles writers for both. The test does not cover a
#             writeback backlog of many GiB, dirty pages of other processes, or the queue of a real
#             disk.
# Prediction: It depends on the limit. A limit below the amount dirtied between flushes at least
#             doubles the tail latency, and a higher limit has no effect.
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
