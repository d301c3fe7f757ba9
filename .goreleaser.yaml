# Archives of the two commands and their source. CONTRIBUTING.md describes how to make a release.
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
    # The source tree comes along, so that the documents' links and commands work as in a clone.
    files:
      - "*.md"
      - LICENSE
      - go.mod
      - go.sum
      - .ci
      - .goreleaser.yaml
      - bench
      - cmd
      - engine
      - profiles
      - scripts
      - results/README.md # the rest of results/ may hold the builder's own results
      - results/charts
      - results/reference-*
before:
  hooks:
    # The tag must be the version that the commands print.
    - sh -c "{{ .IsSnapshot }} || go run ./cmd/report --version | grep -x 'report {{ .Version }}'"
snapshot:
  version_template: "snapshot-{{ .ShortCommit }}"
release:
  disable: true
