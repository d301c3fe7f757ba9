#!/usr/bin/env bash
# Runs the named studies in bench/study/folklore (by default all) and saves each as
# results/reference-folklore-NAME. A failing study does not stop the others. The script needs root
# for mlock, cgroups and a loop device. It also needs an idle machine, because the device's write
# counters include other processes.
# Usage: scripts/folklore.sh [NAME…]
set -euo pipefail
cd "$(dirname "$0")/.."
[ "$(id -u)" = 0 ] || { echo "folklore.sh: run it as root" >&2; exit 2; }
[ $# -gt 0 ] || set -- $(basename -s .yaml bench/study/folklore/*.yaml)

# on_loop_device runs a study on a new file system on a loop device. The device uses direct I/O, so
# its writes bypass the page cache of the underlying disk.
on_loop_device() (
  work=$(mktemp -d) device=
  trap 'umount -q "$work/disk"; [ -z "$device" ] || losetup -d "$device"; rm -rf "$work"' EXIT
  set +e
  mkdir "$work/disk" && fallocate -l 2G "$work/image" &&
    mkfs.ext4 -q -E nodiscard,lazy_itable_init=0 "$work/image" &&
    device=$(losetup --find --show --direct-io=on "$work/image") &&
    mount "$device" "$work/disk" &&
    scripts/reference.sh "$1" "$work/disk"
)

failed=
for name; do
  run=scripts/reference.sh
  [ "$name" != dirty-ratio ] || run=on_loop_device
  "$run" "folklore-$name" || failed+=" $name"
done
[ -z "$failed" ] || { echo "folklore.sh: failed:$failed" >&2; exit 1; }
