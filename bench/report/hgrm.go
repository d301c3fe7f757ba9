package report

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"commitlab/bench/compare"
	"commitlab/bench/result/hist"
)

// WritePercentileTables writes a file CONFIG.OPERATION.hgrm to dir for each distribution that the
// report plots, and returns the paths. The format is the one that HdrHistogram's plotter reads, with
// values in milliseconds. It creates dir if necessary, and replaces files of the same names.
func WritePercentileTables(dir string, tables []*compare.Table) (paths []string, err error) {
	if tables[0].WithoutLogs {
		return nil, errNoLogs
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return nil, err
	}
	for _, t := range tables {
		for _, c := range t.Latencies {
			for _, d := range c.Distributions {
				for i, l := range d.Sides {
					name := onDisk(c.Sides[i].Name, t)
					if t.Ladder() {
						name += fmt.Sprintf(" at %.0f", c.Load.Offered)
					}
					path := filepath.Join(dir, strings.NewReplacer(" ", "-", "/", "_").Replace(name)+"."+string(d.Metric)+".hgrm")
					if l.Count == 0 || slices.Contains(paths, path) {
						continue
					}
					if err := writePercentileTable(path, l.Values); err != nil {
						return paths, err
					}
					paths = append(paths, path)
				}
			}
		}
	}
	return paths, nil
}

var errNoLogs = errors.New("the distributions are not known, because latency.hlog is missing from the result")

func writePercentileTable(path string, d *hist.Dist) error {
	const linesPerHalving = 5 // as in HdrHistogram's own tools
	var text bytes.Buffer
	h, err := hdrhistogram.Decode(new(hist.Encoder).Encode(d))
	if err == nil {
		_, err = h.PercentilesPrint(&text, linesPerHalving, float64(time.Millisecond))
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return writeFile(path, text.Bytes())
}
