#!/usr/bin/env bash
# Plants a sleep in Store.Query, without changing any file. The comparison with HEAD must name it as
# the largest change of the lookups. It is long enough to stand out on a busy machine.
set -euo pipefail
cd "$(dirname "$0")/.."
out=$(mktemp -d)
trap 'rm -rf "$out"' EXIT

sed -e 's/^package engine$/&; import planted "time"/' \
  -e '/^func (s \*Store) Query(/s/$/ planted.Sleep(2 * planted.Millisecond)/' engine/query.go > "$out/query.go"
line=$(grep -n planted.Sleep "$out/query.go" | cut -d: -f1)
echo "{\"Replace\": {\"$PWD/engine/query.go\": \"$out/query.go\"}}" > "$out/overlay.json"

COLUMNS=200 GOFLAGS="${GOFLAGS:-} -overlay=$out/overlay.json" scripts/compare-revision.sh HEAD --quiet --out "$out" \
  --blocks 7 --duration 700ms --rate 2k --lookups 500 --log-size 16MiB --memory 0 | tee "$out/answer.txt"
grep -A1 '^lookups take .* more in new' "$out/answer.txt" |
  grep -qE "waiting +engine\.\(\*Store\)\.Query → time\.Sleep \(query\.go:$line\)"
grep -q 'href="profiles/new/wall-vs-old.html"' "$out"/*-revision/report.html
grep -q time.Sleep "$out"/*-revision/profiles/new/wall-vs-old.html
