#!/usr/bin/env bash
# Cross-checks loadgen against the Go benchmarks of etcd's WAL and raft-wal. Both measure the mean
# time of a synced append by one writer. They run alternately, and each pair gives one ratio. The
# script takes about 30 s after building, and creates its stores in TMPDIR.
set -euo pipefail
cd "$(dirname "$0")"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
go -C ../../.. build -o "$work/loadgen" ./cmd/loadgen
go test -vet=off -c -o "$work/etcd-wal" go.etcd.io/etcd/server/v3/storage/wal
# These benchmarks need modules that only raft-wal's own go.mod lists.
go mod download github.com/hashicorp/raft-wal
go -C "$(go list -m -f '{{.Dir}}' github.com/hashicorp/raft-wal)" test -vet=off -c -o "$work/raft-wal" ./bench

# compare STORE BENCHMARK FLAGS-OF-LOADGEN…
compare() {
  local store=$1 benchmark=$2 round theirs rate
  shift 2
  printf '%s %s\n  library, µs loadgen, µs  ratio\n' "$store" "$benchmark"
  for round in 1 2 3 4 5; do
    sync
    theirs=$(TMPDIR=$work "$work/$store" -test.run '^$' -test.bench "$benchmark" -test.benchtime 700ms | grep -oE '[0-9.]+ ns/op')
    sync
    rate=$("$work/loadgen" run -q --scenario append_sync --writers 1 --config "$store" --duration 700ms \
      --out "$work/$store-$round" --format json "$@" | grep -oE '"achieved_per_s": *[0-9.]+')
    awk -v ns="${theirs% *}" -v rate="${rate#*:}" 'BEGIN { printf "%13.1f %10.1f %7.2f\n", ns / 1e3, 1e6 / rate, 1e9 / rate / ns }'
  done | sort -k3n | sed '3s/$/  median/'
}
compare etcd-wal Write1000EntryWithoutBatch --size 1000
# raft-wal's benchmark uses 512-byte segments, so each append creates a file.
compare raft-wal 'Append/entrySize=1k/batchSize=1$/v=WAL' --size 1024 --set segmentBytes=512
