# Takes tuned apart at a real size. This is the study production, with one technique removed at a
# time. Run it as root, which takes about an hour: loadgen study scripts/ablation.yaml
name: ablation
workload: production
fitDisks: true
blocks: 6
latencies: [append.deleting, lookup.deleting]
configs:
  - {name: plain}
  - {name: file}
  - {name: tuned}
  - name: no-prefaulting
    base: tuned
    set: {populate: none}
    technique: {name: prefaulting, needs: prefaulting, helps: append.service, removedFrom: tuned}
  # The kernel's read-ahead then chooses the page size. advise=random would be a weaker rival.
  - name: no-huge-pages
    base: tuned
    set: {advise: normal}
    technique: {name: huge pages, needs: huge pages, helps: append, removedFrom: tuned}
  # The store then also leaves it to the kernel to write new pages back and to drop old ones.
  - name: no-direct-io
    base: tuned
    set: {coldRead: fault}
    technique: {name: direct I/O, needs: direct I/O, helps: lookup, removedFrom: tuned}
  - name: no-fallocate
    base: tuned
    set: {allocate: sparse}
    technique: {name: fallocate, needs: reserved blocks, helps: append, removedFrom: tuned}
  - name: no-paced-deletion
    base: tuned
    set: {destroy: blocking}
    technique: {name: paced deletion, helps: lookup, removedFrom: tuned}
