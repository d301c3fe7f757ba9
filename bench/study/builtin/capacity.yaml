name: capacity
doc: the highest rates of plain and tuned under the workload small; up to 40 minutes
configs:
  - {name: plain}
  - {name: tuned}
workload: small
