#!/usr/bin/env bash
# Tests array.sh on a temporary single-node Slurm cluster. Three tasks each run a third of a study,
# and report combines the results. The test needs root and takes about a minute.
#
#   apt-get install --no-install-recommends slurmctld slurmd slurm-client munge
#   scripts/cluster/slurm.sh
set -euo pipefail
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
chmod 755 "$work" # munged checks the permissions of its directories
finish() {
  for daemon in slurmd slurmctld munged; do
    [ ! -f "$work/$daemon.pid" ] || kill "$(cat "$work/$daemon.pid")" || true
  done
  sleep 1
  rm -rf "$work"
}
trap finish EXIT
go build -o "$work/" ./cmd/loadgen ./cmd/report
export PATH="$work:$PATH" TMPDIR="$work" SLURM_CONF="$work/slurm.conf"

cat > "$SLURM_CONF" <<CONF
ClusterName=lab
SlurmctldHost=$(hostname -s)(127.0.0.1)
SlurmctldPort=16817
SlurmdPort=16818
SlurmUser=root
AuthInfo=socket=$work/munged.socket
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
StateSaveLocation=$work/state
SlurmdSpoolDir=$work/spool
SlurmctldPidFile=$work/slurmctld.pid
SlurmdPidFile=$work/slurmd.pid
SlurmctldLogFile=$work/slurmctld.log
SlurmdLogFile=$work/slurmd.log
NodeName=$(hostname -s) NodeAddr=127.0.0.1 CPUs=$(nproc)
PartitionName=all Nodes=ALL Default=YES
CONF
mkdir "$work/state" "$work/spool"
(umask 077 && head -c 1024 /dev/urandom > "$work/munge.key")
munged --force --key-file "$work/munge.key" --socket "$work/munged.socket" --pid-file "$work/munged.pid" --log-file "$work/munged.log" --seed-file "$work/munged.seed"
slurmctld
slurmd
cat > "$work/tiny.yaml" <<'STUDY'
name: tiny
blocks: 6
rate: 5k
configs: [{name: tuned}, {name: plain}]
workload: {log: 4MiB, file: 1MiB, duration: 200ms}
STUDY
sbatch --wait --output "$work/task-%a.txt" scripts/cluster/array.sh "$work/tiny.yaml" "$work/results" || { tail -n 5 "$work"/*.log "$work"/task-*.txt; exit 1; }
report "$work"/results/* # fails unless the shards have the same rate
[ "$(ls "$work/results" | wc -l)" = 3 ]
[ "$(find "$work/results" -name run.json | wc -l)" = 12 ]
