package compare

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"commitlab/bench/result"
)

var (
	volume   = result.DiskModel{IOPS: 3000, BytesPerSecond: 100e6}
	spinning = result.DiskModel{BytesPerSecond: 100e6, Seek: 10 * ms}
)

func TestDiskRateLimit_TakesTheCheapestWayToCatchUp(t *testing.T) {
	manyRequests := result.DiskModel{IOPS: 1e6, BytesPerSecond: 100e6}
	for name, c := range map[string]struct {
		model        result.DiskModel
		bytes, share float64
		catchUp      float64
		want         float64
	}{
		"no catch-up":          {volume, 1000, 1, 0, 100e3},
		"one pass":             {volume, 1000, 1, 10e6, 90e3},
		"single records":       {manyRequests, 4 * blockBytes, 1e-3, 8e6, 90e6 / (4 * blockBytes)},
		"nothing fits":         {volume, 1000, 0.05, 20e6, 0},
		"few requests":         {result.DiskModel{IOPS: 100, BytesPerSecond: 1e9}, 1024, 1, 0, 25_600},
		"seeks favor the pass": {spinning, 1000, 0.25, 10e6, 60e3},
	} {
		d := result.Disk{Model: &c.model, Steps: []result.Load{{CatchUpOffered: c.catchUp}}}
		w := result.Workload{
			BodyBytes:     c.bytes,
			RecordBytes:   c.bytes,
			MessageBytes:  c.bytes,
			LaggingShares: []float64{c.share},
		}
		if got := diskRateLimit(d, w); !(math.Abs(got-c.want) <= 0.03*c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestScattered_AgreesWithASimulatedReader(t *testing.T) {
	const recordBytes, share, gap, wanted = 8000, 0.25, 3, 100_000
	rng := rand.New(rand.NewPCG(1, 2))
	var requests, bytes float64
	for range wanted {
		unwanted := 0.0
		for rng.Float64() >= share {
			unwanted++
		}
		if bytes += recordBytes; unwanted < gap {
			bytes += unwanted * recordBytes
		} else {
			requests, bytes = requests+1, bytes+blockBytes
		}
	}
	got := scatteredCost(volume, recordBytes, share, gap)
	want := diskTime{requests / wanted / volume.IOPS, bytes / wanted / volume.BytesPerSecond}
	requestError := math.Abs(got.requestSeconds/want.requestSeconds - 1)
	transferError := math.Abs(got.transferSeconds/want.transferSeconds - 1)
	if requestError > 0.02 || transferError > 0.02 {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestBottleneck_OfAnEmulatedDiskIsItsScarcestBudget(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		want  Resource
		model result.DiskModel
		usage result.DiskUsage
	}{
		{DiskRequests, volume, result.DiskUsage{Occupied: s, Requests: 3000, Bytes: 90e6}},
		{DiskThroughput, volume, result.DiskUsage{Occupied: s, Requests: 2700, Bytes: 100e6}},
		{DiskRequests, spinning, result.DiskUsage{Occupied: s, Requests: 90, Bytes: 10e6}},
		{DiskThroughput, spinning, result.DiskUsage{Occupied: s, Requests: 400, Bytes: 90e6}},
		{CannotTell, volume, result.DiskUsage{Occupied: s / 3, Requests: 1000}}, // although always "busy"
	} {
		run := newRun("a", 1, bad(100))
		run.Steps[0].Usage = result.Usage{Elapsed: s, DeviceBusy: s, IOStall: s, Writes: 9, Emulated: c.usage}
		if got := bottleneckOf(&c.model, run, &run.Steps[0]); got.Resource != c.want {
			t.Errorf("%+v: got %+v, want %s", c.usage, got, c.want)
		}
	}
}

func TestAnalyze_ComparesDisksAndNamesALateEmulator(t *testing.T) {
	r := repeated(6, searching(100, 110), searching(100, 110))
	r.Study.Workload.MessageBytes = 1000
	slow := result.Disk{Name: "slow", Model: &volume, Steps: []result.Load{{Offered: 10}, {Offered: 1000}}}
	r.Study.Disks = append(r.Study.Disks, slow)
	for block := 1; block <= 6; block++ {
		run := newRun("a", block, searching(50, 55)...)
		run.Disk = "slow"
		r.Runs = append(r.Runs, run)
	}
	tables, err := Analyze(r, "")
	if err != nil {
		t.Fatal(err)
	}
	a := tables[1].Rows[0]
	if math.Abs(a.DiskRatio.Value-0.5) > 0.01 || a.DiskVerdict != Worse || tables[1].Rows[1].DiskRatio != nil {
		t.Errorf("got %+v and %q, want 0.5 and worse, and no ratio without runs", a.DiskRatio, a.DiskVerdict)
	}
	r.Runs[len(r.Runs)-1].Steps[3].Usage.Emulated = result.DiskUsage{ModelledTime: ms, ExtraDelay: ms}
	if late, _ := Analyze(r, ""); len(late[1].Notes) != len(tables[1].Notes)+1 {
		t.Errorf("the notes are %q, want one about the emulator", late[1].Notes)
	}
}
