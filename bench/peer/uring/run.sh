#!/usr/bin/env bash
# Runs the io_uring peer (see bench/peer/doc.go), building it with Cargo on first use:
#
#   run.sh check|info|bench DIR|dump DIR
#
# The exit code is 3 if Rust or io_uring is missing or the build fails.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
missing() { echo "uring/run.sh: $*" >&2; exit 3; }

[ "$(uname -s)" = Linux ] || missing "io_uring needs Linux, and this is $(uname -s)"
program=$here/target/release/uring-peer
if [ ! -e "$program" ] || [ -n "$(find "$here"/Cargo.* "$here/src" -newer "$program" -print -quit)" ]; then
  command -v cargo > /dev/null || missing "no cargo on the PATH; install Rust (https://rustup.rs)"
  if [ "${1:-}" = check ]; then echo "will be built with Cargo on first use"; exit 0; fi
  cargo build --quiet --release --locked --manifest-path "$here/Cargo.toml" --target-dir "$here/target" < /dev/null ||
    missing "cargo failed; it needs a C linker, and the first build needs access to crates.io"
  touch "$program"
fi
RUST_LIB_BACKTRACE=0 exec "$program" "$@"
