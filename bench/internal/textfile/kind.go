package textfile

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// A Kind is a kind of file or directory. Its value is its name in an error message.
type Kind string

// These are the kinds that some command reads.
const (
	IntervalLog Kind = "an HdrHistogram interval log"
	Latencies   Kind = "a file of latencies"
	BrokerConf  Kind = "a broker.conf"
	Study       Kind = "a study file (YAML)"
	Workload    Kind = "a workload file (YAML)"
	ResultDir   Kind = "a result directory"
	StoreDir    Kind = "a store directory"
	Profile     Kind = "a pprof profile"
)

// StallsFile is the file that marks a directory of loadgen explain.
const StallsFile = "stalls.json"

const (
	percentileTable Kind = "an HdrHistogram table of percentiles"
	resultFile      Kind = "a JSON file from a result directory"
	goBenchmarks    Kind = "the output of Go benchmarks"
	explainDir      Kind = `the output of "loadgen explain"`
	htmlPage        Kind = "an HTML page"
	gzipData        Kind = "gzip data"
	zipFile         Kind = "a zip file or an Excel workbook"
	binaryData      Kind = "binary data"
	otherJSON       Kind = "JSON"
	otherYAML       Kind = "YAML"
)

// hints says how to use a kind.
var hints = map[Kind]string{
	IntervalLog:     `"report compare" reads it`,
	BrokerConf:      `"loadgen doctor" checks it, and --config runs it`,
	Study:           `"loadgen study" runs it`,
	Workload:        "give it to loadgen as --workload",
	ResultDir:       `"report" shows it, and its original command with --resume continues it`,
	StoreDir:        `"loadgen store stat" and "loadgen workload" read it`,
	percentileTable: `"report compare" reads it`,
	resultFile:      `"report" reads the whole directory, which contains study.json`,
	goBenchmarks:    "benchstat reads it",
	Profile:         `"report profile" reads it`,
	explainDir:      `traced runs enter no verdict, so open its report.html, or use "report profile"`,
	zipFile:         "unpack it, or save the sheet as CSV",
	htmlPage:        "open it in a browser",
}

type pattern struct {
	kind Kind
	*regexp.Regexp
}

// PercentilesHeader matches the header of HdrHistogram's table of percentiles. It captures the unit that
// vegeta adds, and the separator.
var PercentilesHeader = regexp.MustCompile(`(?im)^[ \t"]*Value ?(\(\w+\))?"? *([\s,;])[ \t"]*Percentile[\s,;"]+TotalCount`)

var intervalLogLine = regexp.MustCompile(`(?m)^"?(#\[Histogram log format|StartTimestamp"?,|(Tag=[^,]*,)?[\d., ]+[, ]D?HIST)`)

// IsIntervalLog reports whether a text starts like an HdrHistogram interval log.
func IsIntervalLog(text []byte) bool { return intervalLogLine.Match(text[:min(len(text), headBytes)]) }

// IsIntervalLogFile is like IsIntervalLog for a regular file, which may be compressed.
func IsIntervalLogFile(path string) bool {
	kind, _ := kindOf(path)
	return kind == IntervalLog
}

// markers holds the patterns of which one match identifies a text. The first that matches applies.
var markers = []pattern{
	{htmlPage, regexp.MustCompile(`(?i)^\s*<(!doctype html|html)`)},
	{resultFile, regexp.MustCompile(`^\{\s*("schema":\s*"commitlab/|"config":\s*".*?",\s*"(block|disk)":)`)},
	{IntervalLog, intervalLogLine},
	{percentileTable, PercentilesHeader},
	{goBenchmarks, regexp.MustCompile(`(?m)^Benchmark\S*\s+\d+\s+[\d.e+]+ \S`)},
	{Study, regexp.MustCompile(`(?m)^(configs?|workload):`)},
	{Workload, regexp.MustCompile(`(?m)^(topics|queues|size|producers|groups|lookups|catchUp|steps|producerRate):`)},
}

// typicalLines identifies any other text by its most frequent kind of line. A line counts for the
// first pattern that it matches.
var typicalLines = []pattern{
	{"a text log", regexp.MustCompile(`^(\[|time=)?\d{4}[-/]\d\d[-/]\d\d[ T]\d\d:\d\d|^at [\w.$/]+\(`)},
	{otherJSON, regexp.MustCompile(`^([{}\]]|\[$|".*"\s*:)`)},
	{"XML", regexp.MustCompile(`^<[\w?!/]`)},
	{"a shell script", regexp.MustCompile(`^(#!/|export |if \[|fi$|[A-Z][A-Z_]+=)`)},
	{otherYAML, regexp.MustCompile(`^(---|- |[\w.-]+:( |$))`)},
	{BrokerConf, regexp.MustCompile(`^[a-z]+[A-Z]\w*\s*=`)},
	{"the properties of another program", regexp.MustCompile(`^[\w-]+(\.[\w-]+)+\s*=`)},
}

// WrongKindError explains a failed read if the user gave the wrong kind of file or directory, such
// as a study file instead of a workload. The error says what path looks like, and which command
// reads that. It is nil if there is no such mistake, or if path is unreadable, a pipe or a device.
//
// The kind is a guess from the start of the file, so do not use this function to validate input.
func WrongKindError(path string, want Kind) error {
	got, compressed := kindOf(path)
	wantsYAML := want == Study || want == Workload
	parsesAsYAML := got == otherYAML || got == otherJSON
	if wantsYAML && parsesAsYAML {
		got = want // report no mistake, because the caller's YAML error is more precise
	}
	if got == want || got == "" {
		// The content is right or unknown, so only its compression can be the mistake.
		gzipIsAccepted := want == IntervalLog || want == Latencies || want == Profile
		if !compressed || gzipIsAccepted {
			return nil
		}
		got = gzipData
	}
	if hint := hints[got]; hint != "" {
		return fmt.Errorf("%s looks like %s, not %s; %s", path, got, want, hint)
	}
	return fmt.Errorf("%s looks like %s, not %s", path, got, want)
}

// headBytes is how much of a file decides its kind.
const headBytes = 64 << 10

// kindOf returns the kind of a directory or of a file's decompressed content, or "" if unknown.
func kindOf(path string) (kind Kind, compressed bool) {
	switch {
	case isRegularFile(filepath.Join(path, "study.json")):
		return ResultDir, false
	case isRegularFile(filepath.Join(path, StallsFile)):
		return explainDir, false
	case isDir(filepath.Join(path, "commitlog")):
		return StoreDir, false
	case !isRegularFile(filepath.Clean(path)):
		return "", false
	}
	head, compressed := readHead(path)
	isText := bytes.IndexByte(head, 0) < 0 // text has no NUL bytes
	if isText {
		return kindOfText(head), compressed
	}
	// A pprof profile is a gzipped protobuf message that starts with one of these field tags.
	const pprofFirstBytes = "\x0a\x48\x5a\x60"
	switch {
	case !compressed && bytes.HasPrefix(head, []byte("PK")):
		return zipFile, false
	case !compressed:
		return binaryData, false
	case strings.IndexByte(pprofFirstBytes, head[0]) >= 0:
		return Profile, true
	}
	return gzipData, true
}

func isRegularFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// kindOfText guesses the kind of a text file, or returns "". It first looks for a marker, which is
// a pattern that identifies a kind by a single match. If there is none, each line votes for the
// first kind in typicalLines that it matches, and the kind with the most votes wins.
func kindOfText(content []byte) (mostFrequent Kind) {
	text := string(content)
	if kind, ok := firstMatch(markers, text); ok {
		return kind
	}
	votes := map[Kind]int{}
	for line := range strings.Lines(text) {
		kind, ok := firstMatch(typicalLines, strings.TrimSpace(line))
		if !ok {
			continue
		}
		votes[kind]++
		if votes[kind] > votes[mostFrequent] {
			mostFrequent = kind
		}
	}
	return mostFrequent
}

func firstMatch(patterns []pattern, text string) (kind Kind, ok bool) {
	for _, p := range patterns {
		if p.MatchString(text) {
			return p.kind, true
		}
	}
	return "", false
}
