package host

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestCPUs_UseTheKernelListFormat(t *testing.T) {
	for text, want := range map[string]string{"0": "0", "0-3,8": "0-3,8", "8,1,0,9,8\n": "0-1,8-9", "5-5": "5"} {
		set, err := parseCPUs(text)
		if err != nil || set.String() != want {
			t.Errorf("%q is %s (%v), want %s", text, set, err, want)
		}
	}
	for _, text := range []string{"", "a", "3-1", "-1", "0-99999", "1,,2"} {
		if set, err := parseCPUs(text); err == nil || !strings.Contains(err.Error(), "0-3,8") {
			t.Errorf("%q is %s (%v), want an error with an example", text, set, err)
		}
	}
}

// A placement must give each worker a CPU and leave at least one CPU for the store's services.
func TestPlace_LeavesACPUForServices(t *testing.T) {
	all := allowedCPUs()
	if len(all) == 0 {
		t.Skip("this system has no sched_getaffinity")
	}
	if p, err := Place("none", 1); p != nil || err != nil {
		t.Errorf("none is %v (%v), want no placement", p, err)
	}
	for text, want := range map[string]string{all.String(): "no CPU would be left", "1023": "this process may use"} {
		if p, err := Place(text, 1); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("workers on %s: %v, %v, want an error with %q", text, p, err, want)
		}
	}
	p, err := Place("", 1)
	if placed := len(all) >= minPlacementCPUs; err != nil || (p != nil) != placed {
		t.Fatalf("%d CPUs: %v (%v), want a placement: %t", len(all), p, err, placed)
	}
	if p != nil && (len(p.Workers) != 1 || len(p.Services) != len(all)-1) {
		t.Errorf("placement of one worker on %s is: %s", all, p)
	}
	if p, err := Place("", len(all)); p != nil || err != nil {
		t.Errorf("as many workers as CPUs: %v (%v), want no placement", p, err)
	}
}

func TestPlacement_ListsNUMANodes(t *testing.T) {
	for want, files := range map[string]fstest.MapFS{
		"":                  {},
		" (NUMA node 0)":    {"node0/cpulist": {Data: []byte("0-3\n")}},
		" (NUMA node 1, 2)": {"node0/cpulist": {Data: []byte("0\n")}, "node1/cpulist": {Data: []byte("1\n")}, "node2/cpulist": {Data: []byte("2-3\n")}},
	} {
		dir := t.TempDir()
		if err := os.CopyFS(dir, files); err != nil {
			t.Fatal(err)
		}
		if got := nodes(dir, CPUs{1, 2}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
