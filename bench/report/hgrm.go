package report

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"commitlab/bench/compare"
	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// WritePercentileTables writes a file CONFIG.METRIC.hgrm to dir for each latency that is
// compared, and returns the paths. The format is the one that HdrHistogram's plotter reads,
// with values in milliseconds. It creates dir if necessary, and replaces files of the same names.
func WritePercentileTables(dir string, tables []*compare.Table) (paths []string, err error) {
	var files []percentileFile
	for _, t := range tables {
		files = append(files, percentileFiles(t)...)
	}
	if len(files) == 0 {
		return nil, errNoHistograms
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return nil, err
	}
	for _, file := range files {
		path := filepath.Join(dir, file.name)
		if err := writePercentileTable(path, file.values); err != nil {
			return paths, err // the files written so far
		}
		paths = append(paths, path)
	}
	return paths, nil
}

type percentileFile struct {
	name   string
	values *hist.Dist
}

// percentileFiles returns a file for each distribution that has values. Its name has the
// configuration, the disk, the load if there are several, and the metric.
func percentileFiles(t *compare.Table) (files []percentileFile) {
	c := t.Comparison
	if c == nil {
		return nil
	}
	sanitizer := strings.NewReplacer(" ", "-", "/", "_")
	suffix := diskSuffix(t)
	if t.HasSeveralSteps() {
		suffix += fmt.Sprintf(" at %.0f", c.Load.Offered)
	}
	for _, row := range t.Rows {
		step := row.StepAt(c.Load)
		for _, m := range result.Metrics {
			if l := step.Latency[m]; l.Count > 0 && c.Row(m).Cells != nil {
				name := fmt.Sprintf("%s%s.%s.hgrm", row.Config, suffix, m)
				files = append(files, percentileFile{sanitizer.Replace(name), l.Values})
			}
		}
	}
	return files
}

var errNoHistograms = errors.New("this format needs the histograms of every run (latency.hlog), " +
	"which the result does not have; use the format json, bench or svg")

// writePercentileTable writes d as an .hgrm file. The hdrhistogram package selects the percentiles,
// so d is first converted by encoding and decoding it. The package's own table has three decimals,
// which would round a value below 500 ns to 0.
func writePercentileTable(path string, d *hist.Dist) error {
	const linesPerHalving = 5 // as in HdrHistogram's own tools
	const ms = float64(time.Millisecond)
	h, err := hdrhistogram.Decode(new(hist.Encoder).Encode(d))
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	text := fmt.Appendf(nil, "%12s %12s %12s %s\n\n", "Value", "Percentile", "TotalCount", "1/(1-Percentile)")
	for _, line := range h.CumulativeDistributionWithTicks(linesPerHalving) {
		share := line.Quantile / 100
		text = fmt.Appendf(text, "%12.6f %12.10f %12d", float64(line.ValueAt)/ms, share, line.Count)
		if share < 1 {
			text = fmt.Appendf(text, " %12.2f", 1/(1-share))
		}
		text = append(text, '\n')
	}
	text = fmt.Appendf(text, "#[Mean    = %12.6f, StdDeviation   = %12.6f]\n#[Max     = %12.6f, Total count    = %12d]\n",
		h.Mean()/ms, h.StdDev()/ms, float64(h.Max())/ms, h.TotalCount())
	return writeFile(path, text)
}
