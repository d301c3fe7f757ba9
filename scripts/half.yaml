# The workload production at half of its size and rates, with smaller files. A run takes half as long
# and deletes three files, and RocketMQ's store does not run out of two CPUs.
base: production
name: half
rate: 5k
lookups: 500
catchUp: 5MB/s
log: 3GiB
memory: 2GiB
file: 128MiB
duration: 20s
