# Removes one technique at a time from tuned. "Slower" thus means that the technique helps. Run it as
# root, which takes about 35 minutes: loadgen study scripts/ablation.yaml
name: ablation
workload: half.yaml
fitDisks: true
configs:
  - {name: tuned}
  - {name: no-prefaulting, base: tuned, set: {populate: none}}
  # The store then also leaves it to the kernel to write new pages back and to find old ones.
  - {name: no-direct-io, base: tuned, set: {coldRead: fault}}
  - {name: no-fallocate, base: tuned, set: {allocate: sparse}}
  - {name: no-paced-deletion, base: tuned, set: {destroy: blocking}}
