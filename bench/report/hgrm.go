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

// WritePercentileTables writes a file CONFIG.OPERATION.hgrm to dir for each distribution of the
// comparisons, and returns the paths. The format is the one that HdrHistogram's plotter reads,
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
		if slices.Contains(paths, path) { // a configuration can be in several comparisons
			continue
		}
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
	sanitizer := strings.NewReplacer(" ", "-", "/", "_")
	for _, c := range t.Comparisons {
		loadSuffix := ""
		if t.HasSeveralSteps() {
			loadSuffix = fmt.Sprintf(" at %.0f", c.Load.Offered)
		}
		for _, distribution := range c.Distributions {
			for side, latency := range distribution.Sides {
				if latency.Count == 0 {
					continue
				}
				configOnDisk := withDiskName(c.Sides[side].Name, t)
				name := fmt.Sprintf("%s%s.%s.hgrm", configOnDisk, loadSuffix, distribution.Metric)
				files = append(files, percentileFile{sanitizer.Replace(name), latency.Values})
			}
		}
	}
	return files
}

var errNoHistograms = errors.New("this format needs the histograms of every run (latency.hlog), " +
	"which the result does not have; use the format json, bench or svg")

// writePercentileTable writes d as an .hgrm file. The hdrhistogram package prints the table, so d
// is first converted by encoding and decoding it.
func writePercentileTable(path string, d *hist.Dist) error {
	const linesPerHalving = 5 // as in HdrHistogram's own tools
	var text bytes.Buffer
	h, err := hdrhistogram.Decode(new(hist.Encoder).Encode(d))
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	if _, err := h.PercentilesPrint(&text, linesPerHalving, float64(time.Millisecond)); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return writeFile(path, text.Bytes())
}
