package machine

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"commitlab/bench/workload"
)

// Pressure describes what competes with a store during a run. A zero field adds nothing. Start
// applies the two rates and CPUHogs, and whoever starts the store applies the rest.
type Pressure struct {
	// HeldReaders is the number of readers that each hold a record of the oldest file for HoldFor.
	HeldReaders   int
	HoldFor       time.Duration
	PageWriteRate int64 // bytes per second that are written to another file
	PageReadRate  int64 // bytes per second that are read from another file
	CPUHogs       int   // processes that only use CPU time
	MaxOpenFiles  int   // limit on the store's file descriptors
	StaleCache    bool  // the store's memory is full before it starts; see Cgroup.FillCache
}

// A Kind is one type of pressure in the text form of a Pressure.
type Kind struct {
	Name    string
	Example string // a valid item, such as "cpu-hog=1"
	Doc     string // one line

	// parse returns an error that names the valid arguments.
	parse func(p *Pressure, argument string) error
}

// PressureKinds lists all types of pressure.
var PressureKinds = []Kind{
	{
		"held-readers",
		"held-readers=8/2s",
		"readers that each hold a record in the oldest file for this long (default 2s)",
		(*Pressure).parseHeldReaders,
	},
	{
		"page-writer",
		"page-writer=200MB/s",
		"write to another file at this rate, and take a fixed part of the store's memory",
		(*Pressure).parsePageWriter,
	},
	{
		"page-reader",
		"page-reader=200MB/s",
		"read a large file at this rate, as a backup does, and take a fixed part of the store's memory",
		(*Pressure).parsePageReader,
	},
	{
		"open-files",
		"open-files=4096",
		"limit the store's open files, like ulimit -n",
		(*Pressure).parseOpenFiles,
	},
	{
		"cpu-hog",
		"cpu-hog=1",
		"run this many processes that do nothing but use CPU time",
		(*Pressure).parseCPUHogs,
	},
	{
		"stale-cache",
		"stale-cache",
		"start with the store's memory full of another file's pages, as on a server that has been running",
		(*Pressure).parseStaleCache,
	},
}

// ParsePressure parses a list such as "held-readers=8,page-writer=200MB/s", which may be empty or
// "none". The error lists all invalid items.
func ParsePressure(text string) (Pressure, error) {
	var p Pressure
	if text = strings.TrimSpace(text); text == "" || text == "none" {
		return p, nil
	}
	var seen []string
	var errs []error
	for item := range strings.SplitSeq(text, ",") {
		name, argument, _ := strings.Cut(strings.TrimSpace(item), "=")
		errs = append(errs, p.parseItem(name, argument, seen))
		seen = append(seen, name)
	}
	return p, errors.Join(errs...)
}

// parseItem parses one item "name=argument" into p. It rejects a name that is in earlierNames.
func (p *Pressure) parseItem(name, argument string, earlierNames []string) error {
	var validNames []string
	for _, k := range PressureKinds {
		validNames = append(validNames, k.Name)
	}
	i := slices.Index(validNames, name)
	switch {
	case i < 0:
		return fmt.Errorf("unknown kind of pressure %q; use one of %s", name, strings.Join(validNames, ", "))
	case slices.Contains(earlierNames, name):
		return fmt.Errorf("pressure %s is listed twice", name)
	}
	kind := PressureKinds[i]
	if err := kind.parse(p, argument); err != nil {
		return fmt.Errorf("pressure %s: got %q, want %w, as in %s", name, argument, err, kind.Example)
	}
	return nil
}

// parseHeldReaders parses "COUNT" or "COUNT/DURATION". The error describes the valid arguments.
func (p *Pressure) parseHeldReaders(argument string) (err error) {
	count, hold, _ := strings.Cut(argument, "/")
	p.HoldFor, err = time.ParseDuration(cmp.Or(hold, "2s"))
	if err != nil || p.HoldFor <= 0 {
		return errors.New("a number of readers and a positive time")
	}
	p.HeldReaders, err = parseCount(count, 1, 10_000)
	return err
}

func (p *Pressure) parsePageWriter(argument string) error {
	return parseRate(&p.PageWriteRate, argument)
}
func (p *Pressure) parsePageReader(argument string) error {
	return parseRate(&p.PageReadRate, argument)
}

// parseRate parses bytes per second into rate. The error describes the valid arguments.
func parseRate(rate *int64, text string) (err error) {
	*rate, err = workload.ParseByteRate(text)
	if err != nil || *rate < 64<<10 {
		return errors.New("a rate of 64KiB/s or more in bytes (B, not b for bits)")
	}
	return nil
}

func (p *Pressure) parseOpenFiles(argument string) (err error) {
	p.MaxOpenFiles, err = parseCount(argument, 64, 1<<30)
	return err
}

func (p *Pressure) parseCPUHogs(argument string) (err error) {
	p.CPUHogs, err = parseCount(argument, 1, 1024)
	return err
}

func (p *Pressure) parseStaleCache(argument string) error {
	if argument != "" {
		return errors.New("no value")
	}
	p.StaleCache = true
	return nil
}

// parseCount parses an integer within inclusive bounds. The error describes the valid arguments.
func parseCount(text string, least, most int) (int, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n < least || n > most {
		return 0, fmt.Errorf("a number from %d to %d", least, most)
	}
	return n, nil
}

// String returns p in the form that ParsePressure accepts.
func (p Pressure) String() string {
	var items []string
	addIf := func(enabled bool, format string, arguments ...any) {
		if enabled {
			items = append(items, fmt.Sprintf(format, arguments...))
		}
	}
	addIf(p.HeldReaders > 0, "held-readers=%d/%v", p.HeldReaders, p.HoldFor)
	addIf(p.PageWriteRate > 0, "page-writer=%v/s", workload.Bytes(p.PageWriteRate))
	addIf(p.PageReadRate > 0, "page-reader=%v/s", workload.Bytes(p.PageReadRate))
	addIf(p.MaxOpenFiles > 0, "open-files=%d", p.MaxOpenFiles)
	addIf(p.CPUHogs > 0, "cpu-hog=%d", p.CPUHogs)
	addIf(p.StaleCache, "stale-cache")
	return strings.Join(items, ",")
}

// Start starts the processes that compete with the store: a file reader, a file writer and the CPU
// hogs. The reader and the writer keep their files in dir, and join cgroup if it is not nil. There
// they take a fixed part of limitBytes. The caller must call stop once, before removing the cgroup.
// stop returns notes on the rates reached, and an error for each process that ended early.
func (p Pressure) Start(dir string, cgroup *Cgroup, limitBytes int64) (stop func() ([]string, error), err error) {
	c := &competition{requestedRates: map[string]int64{pageReader: p.PageReadRate, pageWriter: p.PageWriteRate}}
	if cgroup != nil {
		c.memoryBytesEach = neighbourMemory(limitBytes)
	}
	if p.PageReadRate > 0 && p.PageWriteRate > 0 {
		c.memoryBytesEach /= 2
	}
	if err := c.start(dir, cgroup, p.CPUHogs); err != nil {
		_, stopErr := c.stop()
		return nil, errors.Join(err, stopErr)
	}
	return c.stop, nil
}

// A competition holds the running processes of a Pressure.
type competition struct {
	requestedRates   map[string]int64 // by role, in bytes per second
	memoryBytesEach  int64            // of the neighbours
	neighbours, hogs []*competitor
}

// start starts the page reader and the page writer, each if it has a rate, and then the CPU hogs.
// After an error, the caller must still stop the processes that have started.
func (c *competition) start(dir string, cgroup *Cgroup, hogs int) error {
	for _, role := range []string{pageReader, pageWriter} {
		if c.requestedRates[role] == 0 {
			continue
		}
		n, err := startNeighbour(role, dir, c.requestedRates[role], c.memoryBytesEach, cgroup)
		if err != nil {
			return err
		}
		c.neighbours = append(c.neighbours, n)
	}
	for range hogs {
		hog, err := startCompetitor(cpuHog, nil, nil) // no cgroup and no file
		if err != nil {
			return err
		}
		c.hogs = append(c.hogs, hog)
	}
	return nil
}

// stop ends all competing processes, and joins their errors. The notes compare the load that the
// processes reached with the requested load. The page reader and the page writer each get a note
// unless they have failed. The CPU hogs share one note, which is omitted after any failure.
func (c *competition) stop() (notes []string, err error) {
	for _, n := range c.neighbours {
		bytesPerSecond, stopErr := n.stop()
		err = errors.Join(err, stopErr)
		if stopErr == nil {
			notes = append(notes, fmt.Sprintf("the %s reached %.1f MB/s of the requested %.1f MB/s",
				n.role, bytesPerSecond/1e6, float64(c.requestedRates[n.role])/1e6))
		}
	}
	totalCPUs := 0.0
	for _, hog := range c.hogs {
		hogCPUs, stopErr := hog.stop()
		err = errors.Join(err, stopErr)
		totalCPUs += hogCPUs
	}
	if len(c.hogs) > 0 && err == nil {
		notes = append(notes, fmt.Sprintf("the CPU hogs used %.2f CPUs of the requested %d", totalCPUs, len(c.hogs)))
	}
	return notes, err
}
