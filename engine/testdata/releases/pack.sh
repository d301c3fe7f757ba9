#!/usr/bin/env bash
# pack.sh VERSION REVISION: writes VERSION-closed.tar.gz and VERSION-killed.tar.gz with the store of
# a Git revision.
set -euo pipefail
version=$1 revision=$2
cd "$(dirname "$0")"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

git -C ../../.. archive "$revision" go.mod go.sum engine | tar -x -C "$work"
cp write.go "$work"
go -C "$work" build write.go
for end in closed killed; do
  name=$version-$end
  mkdir "$work/$name"
  "$work/write" "$work/$name/store" $end > "$work/$name/expect.jsonl" || [ $? = 137 ]
  tar -C "$work" --owner=0 --group=0 --numeric-owner -czf "$name.tar.gz" "$name"
done
