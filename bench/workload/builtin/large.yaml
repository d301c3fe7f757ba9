# The workload production with enough memory to give mlock a fair trial: two locked files take a
# quarter of it.
base: production
name: large
log: 10GiB
memory: 8GiB
