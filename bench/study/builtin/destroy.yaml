name: destroy
doc: how long deleting a file of 1 GiB takes, and whether puts notice; about 20 minutes
configs:
  - {name: plain}
  - {name: locked}
  - {name: tuned}
workload: large-files
latencies: [append.deleting, append.other]
