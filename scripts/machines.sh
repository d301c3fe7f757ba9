#!/usr/bin/env bash
# Runs the README's two commands as on ordinary machines, and prints their times and the tests that
# were skipped.
#
#   scripts/machines.sh                        all the usual settings; about an hour
#   scripts/machines.sh SETTING…               only these
#   scripts/machines.sh SETTING… -- COMMAND…   another command
#
# A setting is one of these words, or several joined by "+", as in container+full+user:
#
#   container  Podman with its defaults: overlayfs, 64 MiB of /dev/shm, few capabilities
#   laptop     /tmp and /dev/shm are tmpfs of 3,800 MiB, and GOMAXPROCS is 16
#   full       an ext4 that is 93 % full, with 15 GiB free
#   btrfs      Btrfs with compression
#   small      a container with one CPU and 2 GiB of memory
#   threads    GOMAXPROCS is 64
#   umask      the umask is 077
#   user       the user is nobody, not root
#
# It needs root, loop devices, and the Debian packages jq, podman, runc and btrfs-progs. The commands
# run in a copy of the working tree. All mounts are private, and end with the command.
set -euo pipefail
cd "$(dirname "$0")/.."
umask 022

has() { [[ +$setting+ == *+$1+* ]]; }

# Mounts the setting's file system at $work/disk. The image is sparse.
mount_disk() {
  local image=$work/image disk=$work/disk device
  mkdir "$disk"
  if has full; then
    truncate -s 200G "$image"
    mkfs.ext4 -q -m 0 -E nodiscard,lazy_itable_init=1,lazy_journal_init=1 "$image"
    mount -o loop,noinit_itable "$image" "$disk"
    fallocate -l 181G "$disk/other"
  elif has btrfs; then
    truncate -s 30G "$image"
    mkfs.btrfs -q -K "$image" > /dev/null
    mount -o loop,compress=zstd:1 "$image" "$disk"
  else
    return 0
  fi
  device=$(findmnt -no SOURCE "$disk")
  losetup --direct-io=on "$device"
  blockdev --setra 256 "$device" # Linux's default of 128 KiB; Btrfs has its own 4 MiB
}

# overlay DIR [STORAGE]: keeps all later changes of DIR private, in a directory under STORAGE.
overlay() {
  local layer
  layer=$(mktemp -d -p "${2:-$work}")
  mkdir "$layer"/{upper,work}
  mount -t overlay -o "metacopy=on,lowerdir=$1,upperdir=$layer/upper,workdir=$layer/work" overlay "$1"
}

# reachable DIR: lets every user pass through the parents of DIR, such as root's home.
reachable() {
  [ "$1" != / ] || return 0
  reachable "$(dirname "$1")"
  [[ $(stat -c %A "$1") == *[xt] ]] || { overlay "$1" && chmod o+x "$1"; }
}

# enter COMMAND…: builds the setting in this mount namespace, and runs the command in it. The tree
# and Go's caches keep their paths, so that nothing is compiled again.
enter() {
  local root=$work/disk/root id=0 mask=022 goroot modules cache dir
  goroot=$(go env GOROOT) modules=$(go env GOMODCACHE) cache=$(go env GOCACHE)
  local variables=(PATH="$goroot/bin:/usr/sbin:/usr/bin" GOMODCACHE="$modules" GOCACHE="$cache"
    GOFLAGS="$(go env GOFLAGS)" GOPROXY=off ${RAPID_SEED:+RAPID_SEED="$RAPID_SEED"})
  if has user; then id=65534; fi
  if has umask; then mask=077; fi
  if has laptop; then variables+=(GOMAXPROCS=16); fi
  if has threads; then variables+=(GOMAXPROCS=64); fi

  mount_disk
  mkdir -p "$root$PWD" "$root"/{etc,tmp}
  chmod 1777 "$root/tmp"
  git ls-files -z --cached --others --exclude-standard |
    tar -c --null --ignore-failed-read -T - | tar -x -C "$root$PWD"
  for dir in "$PWD" "$goroot" "$modules" "$(dirname "$cache")"; do reachable "$dir"; done
  overlay "$cache"
  chown -R $id:$id "$root$PWD" "$cache"

  if has container || has small; then # with the host's programs, so that it needs no image
    local flags=()
    if has small; then flags+=(--cpuset-cpus=0 --memory=2g --memory-swap=2g); fi
    if has laptop; then flags+=(--shm-size=3800m --tmpfs=/tmp:size=3800m,exec); fi
    ln -s usr/{bin,sbin,lib,lib64} "$root"
    cp -a /etc/{passwd,group,alternatives} "$root/etc"
    overlay "$root" "$work/disk"
    exec podman --root="$work/podman" --runroot="$work/run" --tmpdir="$work/libpod" \
      --runtime=runc --cgroup-manager=cgroupfs --events-backend=none \
      run --rm --network=none --log-driver=none --user=$id:$id --umask=$mask "${flags[@]}" \
      --ulimit="nofile=$(ulimit -Hn)" --ulimit=nproc=4096 \
      -v /usr:/usr:ro -v "$goroot:$goroot:ro" -v "$modules:$modules:ro" -v "$cache:$cache" \
      -w "$PWD" --rootfs "$root" env "${variables[@]}" HOME=/tmp "$@"
  fi
  mount --bind "$root$PWD" "$PWD"
  if has laptop; then
    mount -t tmpfs -o size=3800m shm /dev/shm
    mount -t tmpfs -o size=3800m tmp "$root/tmp"
  fi
  umask $mask
  exec setpriv --reuid=$id --regid=$id --clear-groups \
    env -i -C "$PWD" "${variables[@]}" HOME="$root/tmp" TMPDIR="$root/tmp" "$@"
}

# run COMMAND…: runs the command in a new instance of the setting, and reports the outcome.
run() {
  local began=$SECONDS outcome=passed
  mkdir "$work"
  unshare --mount scripts/machines.sh --enter "$setting" "$work" "$@" || outcome=FAILED
  echo "== $setting: $*: $outcome in $((SECONDS - began)) s" | tee -a "$out/outcomes" >&2
  rm -rf "$work"
}

# Reads the output of go test -json, and prints the reason for each skip and all about each failure.
summarize_tests() {
  jq -j --slurp '
    group_by([.Package, .Test])[] | map(.Output // empty) as $lines
    | if any(.Action == "pass") then empty
      elif all(.Action != "skip") then $lines[]
      elif .[0].Test then "skipped \(.[0].Test): \([$lines[] | capture("\\.go:\\d+: (?<why>.*)").why][-1])\n"
      else empty end'
}

if [ "${1-}" = --enter ]; then
  setting=$2 work=$3
  enter "${@:4}"
fi

word='(container|laptop|full|btrfs|small|threads|umask|user)'
settings=()
while [ $# -gt 0 ] && [ "$1" != -- ]; do
  setting=$1
  [[ $setting =~ ^$word(\+$word)*$ ]] || { echo "unknown setting $setting; want $word, joined by +" >&2; exit 2; }
  if has full && has btrfs; then echo "$setting has two disks; want one" >&2; exit 2; fi
  settings+=("$setting")
  shift
done
[ ${#settings[@]} -gt 0 ] || settings=({container,laptop,full,btrfs}{,+user} small threads+umask)
[ "$EUID" = 0 ] || { echo "$0 mounts file systems, and needs root" >&2; exit 2; }

out=$(mktemp -d -p /var/tmp) # /tmp may be in memory
trap 'rm -rf "$out"' EXIT
chmod 755 "$out"
work=$out/work
if [ $# = 0 ]; then go test -exec=true ./... > /dev/null; fi # compile once for all settings
for setting in "${settings[@]}"; do
  if [ $# -gt 0 ]; then
    run "${@:2}"
  else
    run go run ./cmd/loadgen
    run go test -json -count=1 ./... | summarize_tests
  fi
done
! grep FAILED "$out/outcomes" >&2
