// Package latencyfile reads the files in which tools record latencies. There are three kinds:
//
//   - an HdrHistogram interval log
//   - a distribution: HdrHistogram's table of percentiles, or a result of the OpenMessaging Benchmark
//   - a table of single latencies, such as a spreadsheet or a log of fio, JMeter, k6, vegeta or YCSB
//
// Each tool has a source file of its name, which also says how the tool records failures and its rate.
//
// Each kind of request is a tag, for which a File counts what was served and what failed.
//
// Files are read as streams, so memory does not grow with their length. What a file leaves ambiguous
// is an error that names the flag of report compare that settles it.
package latencyfile

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"golang.org/x/text/runes"
	"golang.org/x/text/transform"

	"commitlab/bench/internal/textfile"
	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

const (
	// Stdin is the path that stands for standard input.
	Stdin = "-"
	// Untagged is the tag of latencies that have none.
	Untagged = "untagged"
)

// Name returns a path as a message shows it.
func Name(path string) string {
	if path == Stdin {
		return "standard input"
	}
	return path
}

// Options hold what the user says about a file. The zero value lets the file decide.
type Options struct {
	Unit     time.Duration // of a file that does not give its own
	Tag      string        // the caller will use only this tag
	From, To time.Duration // select the intervals of a log that start in [From, To); a To of 0 is the end

	// Column is the name or number of a table's column of latencies, and By that of its column of
	// operations, or "none".
	Column, By string
	Decimal    rune // the decimal mark in a table

	Replay *bytes.Buffer // if not nil, it keeps the content of a pipe for the next Read
}

// A File holds the latencies of one run, or of a part of one. Failed requests are only counted.
type File struct {
	Path      string // or "standard input"
	Operation string // if the file says that it records only this one
	// fio writes a file for each metric and thread of a run. Stem is the base name without those.
	Stem, Metric, Thread string
	result.LogHeader

	// Intervals holds the values of each tag. None is empty. Their times count from the first, and are
	// all 0 unless the file has true times.
	Intervals  map[string][]result.Interval
	Resolution map[string]hist.Resolution

	Work                   // of all requests together
	Kinds map[string]*Kind // by tag, including the tags that have no latencies
	// HasAllRequests says that the file has every request of its run, so that its counts can be compared.
	HasAllRequests bool

	// Interpolated says that the file had only percentiles, between which the values were spread.
	// Missing lists, by tag, the percentiles of a result.Summary that those do not determine.
	Interpolated bool
	// ShapeUnknown says that those percentiles were too few to show where the values gather.
	ShapeUnknown bool
	Missing      map[string][]float64
	CountUnknown bool // the counts of the Intervals are only estimates

	Notes []string // sentences about how the file was read
	Gaps  []string // the measurements that it should have, but does not

	options Options
	isTable bool
}

var (
	errNoUnit        = errors.New("the file does not state its unit of time; give --unit ns, us, ms or s")
	errNoColumn      = errors.New("no header names a column of latencies; choose one with --column")
	errUnknownFormat = errors.New("found no latencies; want an HdrHistogram log or table of percentiles, " +
		"a result of the OpenMessaging Benchmark, or a table with a latency in each row")
)

// Read reads a file, which may be compressed with gzip.
func Read(path string, o Options) (f *File, err error) {
	in := os.Stdin
	if path != Stdin {
		if in, err = os.Open(path); err != nil {
			return nil, err
		}
		defer in.Close()
	}
	var content io.Reader = in
	if info, err := in.Stat(); o.Replay != nil && err == nil && (path == Stdin || !info.Mode().IsRegular()) {
		content = io.MultiReader(bytes.NewReader(o.Replay.Bytes()), io.TeeReader(in, o.Replay))
	}
	if f, err = readFile(content, Name(path), o); err == nil {
		return f, nil
	}
	wrongKind := textfile.WrongKindError(path, textfile.Latencies)
	if wrongKind != nil && (errors.Is(err, errUnknownFormat) || errors.Is(err, errNoColumn)) {
		return nil, fmt.Errorf("%w. As a table: %w", wrongKind, err)
	}
	return nil, fmt.Errorf("read %s: %w", Name(path), err)
}

func readFile(in io.Reader, name string, o Options) (*File, error) {
	text, err := textfile.Decompress(in)
	if err != nil {
		return nil, err
	}
	f := &File{
		Path: name, Stem: filepath.Base(name), options: o, Kinds: map[string]*Kind{},
		Intervals: map[string][]result.Interval{}, Resolution: map[string]hist.Resolution{}, Missing: map[string][]float64{},
	}
	return f, f.read(text)
}

// An export tells the user of a tool how to get a file that can be read.
type export struct {
	tool, advice string
	otherOutput  *regexp.Regexp // matches the start of the tool's other files
}

var exports = []export{fioExport, jmeterExport, k6Export, vegetaExport, wrkExport, ycsbExport}

// maxRowBytes limits a row of a table. The same amount at the start of a file decides how it is read.
const maxRowBytes = 1 << 20

var onlyComments = regexp.MustCompile(`^(\s*#[ \p{Ll}\[].*)*\s*$`)

// read passes the text to the first reader that accepts its start.
func (f *File) read(r io.Reader) error {
	text := bufio.NewReaderSize(r, maxRowBytes)
	head, err := text.Peek(maxRowBytes)
	if err != nil && err != io.EOF {
		return err
	}
	if bytes.IndexByte(head, '\n') < 0 && bytes.IndexByte(head, '\r') >= 0 { // as Excel for Mac saves it
		return f.read(transform.NewReader(text, runes.Map(func(r rune) rune {
			if r == '\r' {
				return '\n'
			}
			return r
		})))
	}
	isPercentiles := bytes.Contains(bytes.ToLower(head), []byte("totalcount")) && textfile.PercentilesHeader.Match(head)
	for _, e := range exports {
		// wrk2 and YCSB print their summaries next to the output that can be read.
		if e.otherOutput.Match(head[:min(len(head), 16<<10)]) && !(e == wrkExport && isPercentiles) && !ycsbRaw.Match(head) {
			return fmt.Errorf("this output of %s cannot be compared; %s", e.tool, e.advice)
		}
	}
	switch {
	case err == io.EOF && onlyComments.Match(head):
		return f.readFioName(true)
	case textfile.IsIntervalLog(head):
		return f.readIntervals(text, head)
	case bytes.HasPrefix(bytes.TrimSpace(head), []byte("{")) || bytes.Contains(head, []byte(openMessagingField)):
		err = f.readOpenMessaging(text)
	case isPercentiles:
		err = f.readPercentiles(text)
	default:
		err = f.readTable(text, head)
	}
	if err == nil && (f.options.From != 0 || f.options.To != 0) {
		return errors.New("--from and --to apply only to HdrHistogram interval logs")
	}
	return err
}

// unit returns the unit that the file or its tool declares, or else that of the options, or else 0.
func (f *File) unit(declared time.Duration) time.Duration {
	if given := f.options.Unit; given != 0 && declared != 0 && given != declared {
		f.note("%s is in %s, so --unit does not apply to it.", f.Path, declared.String()[1:])
	}
	return cmp.Or(declared, f.options.Unit)
}

func (f *File) note(format string, args ...any) {
	f.Notes = result.AppendNew(f.Notes, fmt.Sprintf(format, args...))
}
