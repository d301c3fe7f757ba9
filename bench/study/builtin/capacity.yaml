name: capacity
doc: the highest rates of plain, locked and tuned under the workload small; about 4 minutes
configs:
  - {name: plain}
  - {name: locked}
  - {name: tuned}
workload: small
