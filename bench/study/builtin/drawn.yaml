name: drawn
doc: the study rocketmq on gp3 and the real disk, under a workload that --seed draws; needs root, Java and Maven
configs:
  - {name: rocketmq}
  - {name: plain}
  - {name: tuned}
disks: [gp3, real]
workload: drawn
