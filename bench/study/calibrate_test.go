package study

import (
	"strings"
	"testing"
	"time"

	"commitlab/bench/host"
)

func TestCalibrate_MeasuresWakeUpDelayAndVariation(t *testing.T) {
	c := Calibrate(t.Context(), host.Facts{CPUs: 4})
	if c.HiccupP99 <= 0 || c.HiccupMax < c.HiccupP99 || c.WorkLow <= 0 || c.WorkLow > 1 || c.WorkHigh < 1 {
		t.Errorf("calibration is %+v; want hiccups above 0 and quartiles around 1", c)
	}
}

func TestCalibration_ReportsABusyMachine(t *testing.T) {
	quiet := Calibration{CPUs: 2, HiccupP99: 200 * time.Microsecond, HiccupMax: time.Millisecond, WorkLow: 0.99, WorkHigh: 1.02}
	late, loaded := quiet, quiet
	late.HiccupP99 = 20 * time.Millisecond
	loaded.Recent.Others = 1.8
	for _, c := range []struct {
		Calibration
		want string
	}{{quiet, "idle"}, {late, "busy"}, {loaded, "busy"}} {
		if text := c.String(); !strings.Contains(text, c.want) || !strings.Contains(text, "-1 to +2 %") {
			t.Errorf("the line is %q, want %q and the spread of the work in it", text, c.want)
		}
	}
}

func TestCalibration_WarnsOnlyIfTheMachineIsBusy(t *testing.T) {
	facts := host.Facts{CPUs: 8}
	idle, busy := Calibration{CPUs: 8}, Calibration{CPUs: 8, HiccupP99: 10 * quietHiccup}
	if a, b := idle.Warnings(facts), busy.Warnings(facts); len(b) != len(a)+1 {
		t.Errorf("warnings %q when idle and %q when busy, want one more", a, b)
	}
}
