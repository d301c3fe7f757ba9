# Adds one technique at a time to plain. The techniques of tuned are in scripts/ablation.yaml.
name: techniques
doc: what mlock, warm-up, prefaulting and each madvise hint gain and cost; 3 to 5 minutes
configs:
  - {name: plain}
  - name: mlock
    doc: mlock keeps the two newest log files in memory
    base: plain
    set: {memoryLock: "on"}
  - name: warm-up
    doc: writes to each page of a new file; no system call
    base: plain
    set: {warmUp: "on"}
  - name: prefault
    doc: MADV_POPULATE_WRITE just ahead of the writer
    base: plain
    set: {populate: window}
  - name: willneed
    doc: MADV_WILLNEED caches the start of a new file
    base: plain
    set: {advise: willneed}
  - name: sequential
    doc: MADV_SEQUENTIAL reads ahead at every fault
    base: plain
    set: {advise: sequential}
  - name: random
    doc: MADV_RANDOM turns read-ahead off (advise=random)
  - name: hugepage
    doc: MADV_HUGEPAGE writes to pages of 2 MiB
    base: plain
    set: {advise: hugepage}
blocks: 6  # nine would take over five minutes on a slow machine
workload: quick
rate: 5k
fitDisks: true
smallModelNotes:
  - >-
    Small log files flatter mlock and warm-up, which prepare a whole file at once. With files of
    1 GiB, that can stall appends, so confirm a gain at a real size.
  - "For a real size, run as root: loadgen study techniques --workload large"
