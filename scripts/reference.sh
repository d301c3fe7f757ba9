#!/usr/bin/env bash
# Runs a study and keeps its result as a curated reference, results/reference-NAME: its
# runs as `report archive` writes them, packed into runs.tar.xz, and the report as text.
# Usage: scripts/reference.sh STUDY [DIRECTORY FOR THE STORES]
set -euo pipefail
cd "$(dirname "$0")/.."
study=${1:?usage: scripts/reference.sh STUDY [DIRECTORY FOR THE STORES]}
name=$(basename "$study" .yaml)
new=$(mktemp -d)
trap 'rm -rf "$new"' EXIT
go run ./cmd/loadgen study "$study" --out "$new" ${2:+--dir "$2"}
rm -rf "results/reference-$name"
go run ./cmd/report archive "$new"/* "results/reference-$name"
case $study in *.yaml) cp "$study" "results/reference-$name/" ;; esac
go run ./cmd/report "results/reference-$name" > "results/reference-$name/report.txt"
(cd "results/reference-$name" && tar cJf runs.tar.xz --remove-files runs)
du -sh --apparent-size "results/reference-$name"
