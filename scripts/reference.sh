#!/usr/bin/env bash
# Runs a study and saves it as results/reference-NAME, replacing any earlier version. The directory
# receives study.json and report.txt, and the study file if STUDY is one. Raw runs are kept (in
# runs.zip) only for the study "quick", because tests read them.
# Usage: scripts/reference.sh STUDY [STORE_DIRECTORY]
set -euo pipefail
cd "$(dirname "$0")/.."
study=${1:?usage: scripts/reference.sh STUDY [STORE_DIRECTORY]}
name=reference-$(basename "$study" .yaml)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
go build -o "$work/" ./cmd/loadgen ./cmd/report
"$work/loadgen" study "$study" --out "$work/out" ${2:+--dir "$2"}
case $study in *.yaml) study_file=$(realpath "$study") ;; esac
(
  cd "$work"
  ./report archive out/* "$name"
  ./report "$name" --full > report.txt
  cd "$name"
  mv ../report.txt .
  [ -z "${study_file:-}" ] || cp "$study_file" .
  [ "$name" != reference-quick ] || zip -q -r -9 -D -X runs.zip runs
  rm -r runs
)
rm -rf "results/$name"
mv "$work/$name" results/
du -sh --apparent-size "results/$name"
