package disk

import (
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

var withFio = flag.Bool("fio", false, "measure emulated disks with fio, which needs root and an idle machine")

// A measurement is what fio reports for one direction.
type measurement struct {
	IOPS           float64 `json:"iops"`
	BytesPerSecond float64 `json:"bw_bytes"`
	Completion     struct {
		Percentile map[string]time.Duration `json:"percentile"`
	} `json:"clat_ns"`
}

// fio runs one job with direct I/O on the same file each time.
func fio(t *testing.T, d *Disk, job string) measurement {
	t.Helper()
	before, start := d.Usage(), time.Now()
	args := strings.Fields("--name=job --size=160m --direct=1 --ioengine=libaio --output-format=json " + job)
	out, err := exec.Command("fio", append(args, "--filename="+filepath.Join(d.Dir(), "file"))...).Output()
	var report struct {
		Jobs []struct{ Read, Write measurement }
	}
	if err == nil {
		err = json.Unmarshal(out, &report)
	}
	if err != nil {
		t.Fatalf("fio %s: %v\n%s", job, err, out)
	}
	m := report.Jobs[0].Read
	if strings.Contains(job, "write") {
		m = report.Jobs[0].Write
	}
	after := d.Usage()
	t.Logf("%s: %.0f IOPS, %.1f MiB/s, median %v; the emulator used %v of CPU time in %v and was %.1f %% late",
		job, m.IOPS, m.BytesPerSecond/(1<<20), m.median(), (after.CPU - before.CPU).Round(time.Millisecond),
		time.Since(start).Round(time.Millisecond),
		100*float64(after.ExtraDelay-before.ExtraDelay)/float64(after.ModelledTime-before.ModelledTime))
	return m
}

func (m measurement) median() time.Duration { return m.Completion.Percentile["50.000000"] }

// wantRate checks the requests per second of a job that keeps depth requests in flight.
//
// A disk saves up no capacity, so one stall of the machine lowers the mean rate, which therefore
// has only an upper bound. The usual rate follows from the median latency by Little's law.
func wantRate(t *testing.T, d *Disk, job string, depth int, want float64) {
	t.Helper()
	m := fio(t, d, fmt.Sprintf("%s --iodepth=%d", job, depth))
	if usual := float64(depth) / m.median().Seconds(); math.Abs(usual/want-1) > 0.05 || m.IOPS > 1.05*want {
		t.Errorf("%s: got usually %.0f IOPS and a mean of %.0f, want %.0f within 5 %%", job, usual, m.IOPS, want)
	}
}

func TestFioMeasuresTheModel(t *testing.T) {
	if !*withFio {
		t.Skip("needs -fio")
	}
	for _, text := range []string{"gp3", "iops=6000,rate=250MiB/s,latency=2ms,fs=xfs", "hdd"} {
		t.Run(text, func(t *testing.T) {
			m := parse(t, text)
			if err := Check(testOptions(m), 0); err != nil {
				t.Fatal(err)
			}
			d := mount(t, text)
			defer closeDisk(t, d)
			iops, latency := m.IOPS, m.Latency
			if m.Seek > 0 {
				latency = m.Seek + seconds(4096/m.BytesPerSecond)
				iops = 1 / latency.Seconds()
			}
			// The first write to each block also allocates the storage behind it. At 250 MiB/s, that
			// can take a whole CPU, and would measure the machine instead of the model.
			fio(t, d, "--bs=1m --rw=write --iodepth=8")
			for _, direction := range []string{"write", "read"} {
				wantRate(t, d, "--bs=1m --rw="+direction, 8, m.BytesPerSecond/(1<<20))
				wantRate(t, d, "--runtime=1 --bs=4k --rw=rand"+direction, 32, iops)
			}
			// A virtual CPU that has been idle for milliseconds can take hundreds of microseconds to
			// wake, and a request passes through several threads. fio's idle threads keep the CPUs
			// awake. The machine can only add time, so the fastest requests show the model best.
			got := fio(t, d, "--runtime=1 --bs=4k --iodepth=1 --rw=randread --idle-prof=system").Completion.Percentile["10.000000"]
			if (got - latency).Abs() > 500*time.Microsecond {
				t.Errorf("latency at depth 1: got %v, want %v within 0.5 ms", got, latency)
			}
		})
	}
}
