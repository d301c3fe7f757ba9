package textfile

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"runtime/pprof"
	"strings"
	"testing"
)

func write(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func readAll(path string) ([]byte, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	text, err := Decompress(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(text)
}

func TestDecompress_DecompressesAndDropsTheByteOrderMark(t *testing.T) {
	if text, err := readAll("testdata/small.hlog.gz"); err != nil || !bytes.Contains(text, []byte(",HIST")) {
		t.Errorf("got %q, %v; want an interval log", text, err)
	}
	if text, err := readAll(write(t, "f", "\ufeffa")); err != nil || string(text) != "a" {
		t.Errorf("got %q, %v; want a", text, err)
	}
	packed, _ := os.ReadFile("testdata/small.hlog.gz")
	for _, n := range []int{3, 100, len(packed) - 1} {
		_, err := readAll(write(t, "f", string(packed[:n])))
		if err == nil || !strings.Contains(err.Error(), "corrupt") {
			t.Errorf("first %d bytes: got %v, want an error about corruption", n, err)
		}
	}
}

func TestWrongKindError_NamesEveryOtherKind(t *testing.T) {
	var profile strings.Builder
	if err := pprof.Lookup("goroutine").WriteTo(&profile, 0); err != nil {
		t.Fatal(err)
	}
	file := func(text string) string { return write(t, "f", text) }
	for path, kind := range map[string]Kind{
		"testdata/small.hlog.gz":                        IntervalLog,
		"testdata/percentile-table.hgrm":                percentileTable,
		"testdata/store.log":                            "a text log",
		file("# a comment\nbrokerName = a"):             BrokerConf,
		file("configs: [{name: a}]\ntopics: 1"):         Study,
		file("topics: 1\npressure: none"):               Workload,
		file(`{"schema":"commitlab/result/1"}`):         resultFile,
		file(`{"config":"plain","block":1}`):            resultFile,
		file("goos: linux\nBenchmarkA-2 \t9\t 5 ns/op"): goBenchmarks,
		file("<!DOCTYPE html>"):                         htmlPage,
		file("\x7fELF\x00"):                             binaryData,
		file(profile.String()):                          Profile,
		filepath.Dir(write(t, "study.json", "")):        ResultDir,
	} {
		for _, want := range []Kind{IntervalLog, BrokerConf, Study, Workload, ResultDir, StoreDir} {
			err := WrongKindError(path, want)
			if (err == nil) != (kind == want) || err != nil && !strings.Contains(err.Error(), string(kind)) {
				t.Errorf("%s in place of %s: got %v", kind, want, err)
			}
		}
	}
}

func TestWrongKindError_LeavesOtherErrorsToTheParser(t *testing.T) {
	paths := []string{"missing", t.TempDir(), "/dev/zero", write(t, "f", ""), write(t, "f", "name: a\ncnofigs: [")}
	for _, path := range paths {
		if err := WrongKindError(path, Study); err != nil {
			t.Error(err)
		}
	}
}
