package study

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"commitlab/bench/result"
)

// otherList is what `loadgen list` of another commit prints: it has an option that
// this one does not have, and others are missing.
const otherList = `Scenarios (--scenario)
  append   put messages
  elderly  was removed since

Configurations (--config)
  tuned     the defaults

Options (--set option=value) and their defaults
  commitLogFileBytes  1073741824
  maxBodyBytes        4194304
  deleteWhen          04
  oldKnobMs           20
  populate            window

Where configurations differ from the defaults
  rocketmq  populate=none oldKnobMs=-1
  tuned     nowhere
`

// printsList makes the test binary print the list of another commit; see TestMain.
const printsList = "STUDY_TEST_LIST"

// otherBinary is the path of a program that is this test under another name.
func otherBinary(t *testing.T) string {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "loadgen-old")
	if err := os.Symlink(self, path); err != nil {
		t.Fatal(err)
	}
	t.Setenv(printsList, otherList)
	return path
}

// Goal: of a build with a catalog the same is known as of an older one from its text.
func TestBinaryWithACatalogIsRead(t *testing.T) {
	path := otherBinary(t)
	t.Setenv(printsList, `{"scenarios":[{"name":"append"}],"options":[{"name":"populate","default":"window"}],
		"configurations":[{"name":"tuned","set":{}},{"name":"rocketmq","set":{"populate":"none"}},{"name":"rocketmq-java","peer":true}]}`)
	b, err := openBinary(path)
	if err != nil {
		t.Fatal(err)
	}
	got, err := b.cellOptions("append", "rocketmq")
	if _, peer := b.configs["rocketmq-java"]; err != nil || string(got) != `{"populate":"none"}` || peer {
		t.Errorf("%s, %v; want what rocketmq sets, and no peer", got, err)
	}
}

// withBinary is a small study of this program and another.
func withBinary(path, set string) string {
	return `
name: commits
blocks: 2
exploratory: true
warmup: 0s
duration: 50ms
cooldown: 0s
configs:
  - {name: old, base: tuned, binary: ` + path + `, set: ` + set + `}
  - {name: new, base: tuned, set: {commitLogFileBytes: 1MiB, maxBodyBytes: 8KiB}}
scenarios: [{scenario: append, maxBytes: 1MiB, set: {deleteWhen: "05"}}]
`
}

// Goal: what a binary's configuration sets is decided by that binary's own options
// and configurations.
func TestBinaryResolvesItsOwnOptions(t *testing.T) {
	b, err := openBinary(otherBinary(t))
	if err != nil {
		t.Fatal(err)
	}
	raw, err := b.options("rocketmq", map[string]string{"oldKnobMs": "1s", "commitLogFileBytes": "1MiB"}, map[string]string{"deleteWhen": "05"})
	if err != nil {
		t.Fatal(err)
	}
	var got map[string]any
	if err := json.Unmarshal(raw, &got); err != nil {
		t.Fatal(err)
	}
	want := map[string]any{"populate": "none", "oldKnobMs": 1000.0, "commitLogFileBytes": 1048576.0, "deleteWhen": "05"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("options differ (-want +got):\n%s", diff)
	}
}

// Goal: what a binary does not have is an error of the plan that names the binary.
func TestBinaryWithoutAnOptionIsRefused(t *testing.T) {
	path := otherBinary(t)
	for text, want := range map[string]string{
		withBinary(path, "{destroy: inline}"):                                                                                `binary loadgen-old: option "destroy" does not exist there`,
		withBinary(path, "{oldKnobMs: soon}"):                                                                                `binary loadgen-old: option oldKnobMs: got "soon", want whole milliseconds`,
		strings.Replace(withBinary(path, "{}"), "scenario: append", "scenario: lookup", 1):                                   `binary loadgen-old: scenario "lookup" does not exist there`,
		strings.Replace(withBinary(path, "{}"), "name: old, base: tuned", "name: old, base: populated", 1):                   `binary loadgen-old: configuration "populated" does not exist there`,
		withBinary(filepath.Join(t.TempDir(), "none"), "{}"):                                                                 "binary: open",
		strings.Replace(withBinary(path, "{}"), "{commitLogFileBytes: 1MiB,", "{oldKnobMs: 5, commitLogFileBytes: 1MiB,", 1): `option "oldKnobMs" does not exist`,
	} {
		s, err := Parse([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.Plan(plenty); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want %q in it", err, want)
		}
	}
}

// Goal: cells of another binary run in the blocks of the study, by that binary, and
// their runs stand beside the others. Method: the other binary is this test.
func TestCellsOfAnotherBinaryRunInTheSameBlocks(t *testing.T) {
	path := otherBinary(t)
	dir := create(t, withBinary(path, "{commitLogFileBytes: 1MiB, maxBodyBytes: 8KiB}"))
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	r := Runner{Launch: (&Process{Program: self, Store: t.TempDir()}).Launch}
	tally, err := r.Run(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}
	if tally.OK != 6 {
		t.Errorf("tally is %+v, want 6 ok", tally)
	}
	runs, err := dir.Runs()
	if err != nil || len(runs) != 6 {
		t.Fatalf("%d runs, %v; want 6", len(runs), err)
	}
	old, ok := dir.Study.Cell("append.old")
	if !ok || old.Binary == nil || old.Binary.Name != "loadgen-old" || len(old.Binary.SHA256) != 64 {
		t.Errorf("the cell of the other binary is %+v, want its name and its SHA-256", old)
	}
	if entries, err := filepath.Glob(filepath.Join(dir.Path, "view-*")); err != nil || len(entries) > 0 {
		t.Errorf("%v, %v is left of the views of the study", entries, err)
	}
}

// Goal: a study does not go on with a binary that was built anew since.
func TestChangedBinaryIsRefused(t *testing.T) {
	dir := create(t, withBinary(otherBinary(t), "{}"))
	cell, _ := dir.Study.Cell("append.old")
	changed := *cell.Binary
	changed.SHA256 = strings.Repeat("0", 64)
	cell.Binary = &changed
	if _, err := binaryOf(dir.Study, cell); err == nil || !strings.Contains(err.Error(), "has changed since the study was planned") {
		t.Errorf("the error is %v, want that the binary has changed", err)
	}
	if _, err := binaryOf(dir.Study, result.Cell{}); err != nil {
		t.Errorf("a cell of this program: %v", err)
	}
}

// Goal: a path in a study file is relative to that file.
func TestBinaryIsRelativeToTheStudyFile(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "study.yaml")
	if err := os.WriteFile(file, []byte(withBinary("../old/loadgen", "{}")), 0o666); err != nil {
		t.Fatal(err)
	}
	s, err := Load(file)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := s.Configs[0].Binary, filepath.Join(filepath.Dir(dir), "old", "loadgen"); got != want {
		t.Errorf("binary is %s, want %s", got, want)
	}
}
