# Archives of the two commands. CONTRIBUTING.md describes how to make a release.
version: 2
project_name: commitlab
builds:
  - &build
    id: loadgen
    main: ./cmd/loadgen
    binary: loadgen
    env: [CGO_ENABLED=0]
    flags: [-trimpath, -buildvcs=true] # GOFLAGS must not remove the commit from --version
    goos: [linux]
    goarch: [amd64, arm64]
  - <<: *build
    id: report
    main: ./cmd/report
    binary: report
archives:
  - wrap_in_directory: true
    # The documents keep their paths, so that the links between them work.
    files:
      - "*.md"
      - LICENSE
      - bench/*.md
      - bench/target/PROTOCOL.md
      - bench/target/example/*.py
      - bench/workload/builtin/*.yaml
      - bench/study/builtin/*.yaml
      - engine/*.md
      - profiles/README.md
      - scripts/ablation.yaml
      - results/*.md
      - results/reference-*/*.svg
before:
  hooks:
    # The tag must be the version that the commands print.
    - sh -c "{{ .IsSnapshot }} || go run ./cmd/report --version | grep -x 'report {{ .Version }}'"
snapshot:
  version_template: "snapshot-{{ .ShortCommit }}"
release:
  disable: true
