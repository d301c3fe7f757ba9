# How .ci/run runs tests, and notices those that never ran. The functions need jq, and keep their
# files in the directory $out.

# tests FLAG… PACKAGE… TESTFLAG…: runs go test, and records the results for no_test_was_left_out.
# It fails if a test fails or if a -run pattern selects nothing. Write a FLAG as -name=value.
# It leaves vet to the static checks.
tests() {
  local shown='.Test == null and .Output != "PASS\n"' # a line for each package
  if [[ " $* " == *" -v "* ]]; then shown=true; fi

  if ! go test -json -vet=off -count=1 "$@" | tee "$out/tests.json" |
    jq -j --unbuffered "select($shown) | .Output // empty"; then
    [ "$shown" = true ] || print_failed_tests
    rerun_failed_packages "$@"
    exit 1
  fi
  if grep -qF '[no tests to run]' "$out/tests.json"; then exit 1; fi
  cat "$out/tests.json" >> "$out/all-tests.json"
}

# Prints the output of the tests that failed or never ended.
print_failed_tests() {
  jq -j --slurp '
    map(select(.Test)) | group_by([.Package, .Test])[]
    | select(all(.Action != "pass" and .Action != "skip"))
    | .[].Output // empty' "$out/tests.json"
}

# Runs each package that failed once more, only to report whether the failure is flaky. The
# arguments are those of tests.
rerun_failed_packages() {
  local flags=() package
  while [[ ${1-} == -* ]]; do flags+=("$1"); shift; done
  while [[ ${1-} == ./* ]]; do shift; done
  for package in $(jq -r 'select(.Action == "fail" and .Test == null) | .Package' "$out/tests.json"); do
    if go test "${flags[@]}" -count=1 "$package" "$@" > /dev/null 2>&1; then
      printf '\n== %s: FLAKY: passes when run again; fix the cause\n' "$package"
    else
      printf '\n== %s: fails again\n' "$package"
    fi
  done
}

# Prints the fuzz targets for which no input has passed. Without -fuzz, a target runs its seed
# corpus, and passes if that is empty.
fuzz_targets_without_inputs() {
  jq -r --null-input '
    [inputs | select(.Test // "" | startswith("Fuzz")) | .Target = (.Test | split("/")[0])]
    | group_by([.Package, .Target])[]
    | select(any(.Action == "pass" and .Test != .Target) | not)
    | "\(.[0].Package): \(.[0].Target) ran no input"' "$out/all-tests.json"
}

# no_test_was_left_out NAME…: fails if a test or subtest skipped and passed in no other call of
# tests, and prints why it skipped. The NAMEs are the tests that may do so.
no_test_was_left_out() {
  jq -j --slurp '
    map(select(.Test)) | group_by([.Package, .Test])[]
    | select(any(.Action == "skip") and all(.Action != "pass"))
    | select(.[0].Test | IN($ARGS.positional[]) | not)
    | "\(.[0].Package): \(.[0].Test) never ran:\n",
      (map(.Output // empty | select(startswith(" "))) | unique[])
    ' --args "$@" < "$out/all-tests.json" > "$out/left-out.txt"
  cat "$out/left-out.txt"
  [ ! -s "$out/left-out.txt" ]
}
