# What each technique buys. Five are taken away from tuned and three are added to plain, one at a
# time. In tuned, those three would have little to act on: its pages are faulted in and dropped by
# the store itself, and it reads old data without the mapping.
name: techniques
doc: what each technique does to the latencies, on the real disk and on gp3; needs root
workload: quick
disks: [real, gp3]
tryRate: 20k

configs:
  - {name: tuned}
  - name: tuned-sparse
    base: tuned
    set: {allocate: sparse}
    technique: {name: reserved blocks, call: fallocate, needs: reserved blocks, helps: append, removedFrom: tuned}
  # The window grows with the write rate, up to the length of a file of this workload.
  - name: tuned-no-window
    base: tuned
    set: {populate: none}
    technique: {name: populated window, call: MADV_POPULATE_WRITE, needs: prefaulting, helps: append, removedFrom: tuned}
  # advise=hugepage also turns read-ahead off, so advise=normal would change two things.
  - name: tuned-small-pages
    base: tuned
    set: {advise: random}
    technique: {name: huge pages, call: MADV_HUGEPAGE, needs: huge pages, helps: append, removedFrom: tuned}
  - name: tuned-cached
    base: tuned
    set: {coldRead: fault}
    technique: {name: uncached old data, call: "sync_file_range, FADV_DONTNEED, O_DIRECT", needs: direct I/O, helps: append, removedFrom: tuned}
  # Either way the space is free only after the same calls. The question is whether puts notice them.
  - name: tuned-blocking
    base: tuned
    set: {destroy: blocking}
    technique: {name: background destroy, call: "munmap, close", helps: append.deleting, removedFrom: tuned}

  - {name: plain}
  - name: plain-warm
    base: plain
    set: {warmUp: "on"}
    technique: {name: warm-up, call: none (writes to each page), helps: append, addedTo: plain}
  - name: plain-mlock
    base: plain
    set: {memoryLock: "on"}
    technique: {name: mlock, call: mlock, helps: append, addedTo: plain}
  - name: plain-random
    base: plain
    set: {advise: random}
    technique: {name: no read-ahead, call: MADV_RANDOM, helps: lookup, addedTo: plain}
