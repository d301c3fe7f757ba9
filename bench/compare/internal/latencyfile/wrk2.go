package latencyfile

import (
	"regexp"
	"strconv"
	"time"
)

var wrkExport = export{"wrk", "run wrk2 with --latency", regexp.MustCompile(`Thread Stats`)}

// These match the lines that wrk2 prints around its tables.
var (
	wrkHeading    = regexp.MustCompile(`Latency Distribution \(HdrHistogram - (\w+)`)
	wrkPercentile = regexp.MustCompile(`^\s*([\d.]+)%\s+([\d.]+(?:us|ms|s))\s*$`)
	wrkCount      = regexp.MustCompile(`(\d+) requests in|(?:connect|read|write|timeout) (\d+)|3xx responses: (\d+)`)
	wrkRate       = regexp.MustCompile(`Requests/sec:\s+([\d.]+)`)
)

// A wrkReport is the text around the tables of wrk2. Its second table gets the tag "uncorrected".
type wrkReport struct {
	// These describe the next table.
	tag     string
	unit    time.Duration
	printed map[float64]float64

	responses, socketErrors, badResponses int64
	rate                                  float64 // of all responses
}

func (w *wrkReport) addLine(line string) {
	if m := wrkHeading.FindStringSubmatch(line); m != nil {
		w.tag, w.unit, w.printed = Untagged, time.Millisecond, map[float64]float64{}
		if m[1] == "Uncorrected" {
			w.tag = "uncorrected"
		}
	} else if m := wrkPercentile.FindStringSubmatch(line); m != nil && w.printed != nil {
		percentile, _ := strconv.ParseFloat(m[1], 64)
		value, _ := time.ParseDuration(m[2])
		w.printed[percentile] = float64(value)
	} else if m := wrkRate.FindStringSubmatch(line); m != nil {
		w.rate, _ = strconv.ParseFloat(m[1], 64)
	}
	for _, m := range wrkCount.FindAllStringSubmatch(line, -1) {
		for i, total := range []*int64{&w.responses, &w.socketErrors, &w.badResponses} {
			n, _ := strconv.ParseUint(m[i+1], 10, 48) // 0 for the groups that did not match
			*total += int64(n)
		}
	}
}

func (w *wrkReport) setWork(f *File) {
	f.Served, f.Failed = max(w.responses-w.badResponses, 0), w.socketErrors+w.badResponses
	f.Rate = w.rate * float64(f.Served) / float64(max(w.responses, 1))
	f.kind(Untagged, Request, "").Work = f.Work
	if w.badResponses > 0 {
		f.note("The percentiles of %s include its failed responses, which wrk2 does not separate.", f.Path)
	}
}
