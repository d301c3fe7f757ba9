package scenario

import (
	"bytes"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/audit"
)

// fileFaults are the ways in which the test below breaks a file. A nil result removes it.
var fileFaults = map[string]func(content []byte) []byte{
	"empty":     func([]byte) []byte { return []byte{} },
	"truncated": func(b []byte) []byte { return b[:min(len(b)/2, 30)] },
	"garbage":   func(b []byte) []byte { return bytes.Repeat([]byte{0x5a}, len(b)) },
	"missing":   func([]byte) []byte { return nil },
}

// optionalFiles has valid contents for the files that a fuzzStore may be without.
var optionalFiles = files{
	"lock":                        []byte("lock"),
	"config/queueEnds.json":       []byte(`[]`),
	"config/clockMark.json":       []byte(`"2001-01-01T00:00:00Z"`),
	"config/retention.json":       []byte(`{"fileReserved": "72h"}`),
	"config/options.json":         []byte(`{"deleteWhen": "04"}`),
	"config/skippedRanges.json":   []byte(`{"ranges": []}`),
	"config/deletedTopics.json":   []byte(`{"topics": {}}`),
	"config/delayOffset.json":     []byte(`{"offsetTable": {}}`),
	"config/delayOffset.json.bak": []byte(`{"offsetTable": {}}`),
	"config/consumerOffset.json":  []byte(`{"offsetTable": {}}`),
	"config/topics.json":          []byte(`{"topicConfigTable": {}}`),
}

// One file of a closed or killed store is broken at a time. Without -long, only the first file of each
// kind in a killed store is. Compare linkedin/kafka#395.
func TestVerify_AgreesWithOpenAndRepairOnEveryFile(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	w := newFuzzStore(t)
	states := map[string]files{"killed": w.killed}
	if *long {
		states["closed"] = w.closed
	}
	for state, intact := range states {
		all := maps.Clone(optionalFiles)
		maps.Copy(all, intact)
		names := slices.Sorted(maps.Keys(all))
		if !*long {
			names = slices.CompactFunc(names, func(a, b string) bool { return fileKind(a) == fileKind(b) })
		}
		for _, name := range names {
			for fault, apply := range fileFaults {
				broken := maps.Clone(intact)
				broken[name] = apply(all[name])
				if broken[name] == nil {
					delete(broken, name)
				}
				if maps.EqualFunc(broken, intact, bytes.Equal) {
					continue
				}
				t.Run(state+","+name+","+fault, func(t *testing.T) { checkBrokenFile(t, broken, name, w.opt) })
			}
		}
	}
}

// fileKind returns a name that is the same for all files with the same role.
func fileKind(name string) string {
	dir, _, _ := strings.Cut(name, "/")
	if dir == "config" {
		return strings.TrimRight(name, "0123456789")
	}
	return dir
}

// checkBrokenFile checks that Open fails only if Verify says "fatal", that Repair fails only if Open
// does, and that the documented way out leads to a store without faults.
func checkBrokenFile(t *testing.T, broken files, name string, o Options) {
	o.RecoverFrom = RecoverFirst
	openAndClose := func(dir string) error {
		s, err := Open(dir, o)
		if err != nil {
			return err
		}
		return s.Close()
	}
	repair := func(dir string) error {
		_, err := Repair(t.Context(), dir, o)
		return err
	}
	opened := scratch(t)
	repaired := scratch(t)
	broken.write(t, opened)
	broken.write(t, repaired)
	r := verifyBefore(t, opened, o)
	openErr, repairErr := openAndClose(opened), repair(repaired)
	t.Logf("verify: %q\nOpen: %v\nRepair: %v", r.Severity, openErr, repairErr)
	if (r.Severity == audit.Fatal) != (openErr != nil) || openErr == nil && repairErr != nil {
		t.Fatalf("they disagree; the faults are %v", r.Faults)
	}
	if r.Clean() || r.Severity == audit.Recoverable {
		if after := verifyBefore(t, opened, o); !after.Clean() {
			t.Errorf("faults after Open: %v", after.Faults)
		}
	}

	if repairErr != nil {
		path := filepath.Join(repaired, name)
		if !isCorruption(repairErr) && !strings.Contains(repairErr.Error(), path) {
			t.Errorf("the error of Repair does not lead to %s", path)
		}
		if fileKind(name) != "commitlog" {
			remove(t, path)
		} else {
			o.OnCorruption = CorruptionSkip
			if !isCorruption(openErr) { // the file is too short
				if err := os.Truncate(path, fileBytes); err != nil {
					t.Fatal(err)
				}
			}
		}
		if err := errors.Join(openAndClose(repaired), repair(repaired)); err != nil {
			t.Fatalf("after taking the way out: %v", err)
		}
	}
	if after := verifyBefore(t, repaired, o); !after.Clean() {
		t.Errorf("faults after Repair: %v", after.Faults)
	}
}
