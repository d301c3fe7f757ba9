package report

import (
	"strings"
	"testing"
	"time"

	"commitlab/bench/result"
)

// withPeer returns a study with two configurations of an external program and two of the engine.
func withPeer() synthetic {
	same := always(time.Microsecond)
	return synthetic{
		name: "beside", blocks: 2, ticks: 5, perTick: 100,
		cells: []syntheticCell{
			{name: "java", label: "java", service: same, options: `{"peer":"rocketmq","jvm":"-Xmx2g","flush":"async","store":{"lock":"true"}}`},
			{name: "java-warm", label: "java-warm", service: same, options: `{"peer":"rocketmq","jvm":"-Xmx2g","flush":"async","store":{"lock":"true","warm":"true"}}`},
			{name: "sparse", label: "sparse", service: same, options: `{"allocate":"sparse","clock":"exact","flush":"async"}`},
			{name: "tuned", label: "tuned", service: same, options: `{"allocate":"fallocate","clock":"exact","flush":"async"}`},
		},
		end: func(cell string, _ int, e *result.End) bool {
			if strings.HasPrefix(cell, "java") {
				e.Target = map[string]string{"store": "RocketMQ V4_9_8", "runtime": "a virtual machine 17", "flags": "-Xmx2g"}
			}
			return true
		},
	}
}

// The engine and an external program share few options. An option that only one of them has is
// listed only if it varies among that program's configurations.
func TestOptions_AreComparedWithinEachProgram(t *testing.T) {
	var names []string
	for _, d := range withPeer().load(t).Groups[0].Options {
		names = append(names, d.Name)
	}
	if got, want := strings.Join(names, " "), "allocate store.warm"; got != want {
		t.Errorf("options that differ: %s; want %s", got, want)
	}
}

func TestText_DescribesExternalProgram(t *testing.T) {
	got := text(t, withPeer().load(t), false)
	wantText(t, got, "java-warm is  ", "RocketMQ V4_9_8 on a virtual machine 17 with -Xmx2g", "An external program (a peer) generates its load")
	if n := strings.Count(got, "\n  java is "); n != 1 {
		t.Errorf("the external program is described %d times, want once", n)
	}
	if strings.Contains(text(t, quickSix(t), false), "An external program") {
		t.Error("a report without an external program mentions one")
	}
}

// A run that this machine does not support is excluded, and the report gives the reason.
func TestText_ListsUnavailableRun(t *testing.T) {
	s := withPeer()
	s.end = func(cell string, _ int, e *result.End) bool {
		if cell == "java" {
			*e = result.End{Status: result.Unavailable, Reason: "peer unavailable: no java on the PATH"}
		}
		return true
	}
	wantText(t, text(t, s.load(t), false), "0 of 2  unavailable", "Excluded: java block 1, java block 2: unavailable: peer unavailable: no java on the PATH.")
}
