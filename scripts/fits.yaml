# A log that takes three quarters of the memory, with the load of half.yaml.
base: production
name: fits
rate: 5k
lookups: 517
catchUp: 5MB/s
log: 768MiB
memory: 1GiB
file: 64MiB
duration: 6s
