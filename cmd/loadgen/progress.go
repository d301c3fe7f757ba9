package main

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/vbauerster/mpb/v8"
	"github.com/vbauerster/mpb/v8/decor"
	"golang.org/x/term"

	"commitlab/bench/report"
)

// progress reports the progress and remaining time of a command on standard error. On a terminal it
// draws a bar. Otherwise it prints each message on its own line, one line per step, and a status
// line after a period of silence. It is safe for concurrent use.
type progress struct {
	w          io.Writer // nil with --quiet
	maxSilence time.Duration
	totalWork  int64

	barContainer *mpb.Progress // nil without a bar
	bar          *mpb.Bar

	began    time.Time
	position atomic.Pointer[position] // never nil

	mu          sync.Mutex
	lastWriteAt time.Time // guarded by mu

	stop       chan struct{}
	goroutines sync.WaitGroup
}

// A position says how far the work is.
type position struct {
	workDone int64         // out of progress.totalWork
	timeLeft time.Duration // 0 if not known
	activity string
	// details, if not nil, returns further lines. Only the goroutine that displays them calls it.
	details func() []string
}

func (pos *position) lines() []string {
	if pos.details == nil {
		return []string{pos.activity}
	}
	return append([]string{pos.activity}, pos.details()...)
}

// newProgress starts a progress display on w. The caller must close it. totalWork may have any
// unit, and is 0 if the work has no end. A quiet display writes nothing.
//
// The display is a bar if w is a terminal and there is a total. Otherwise it prints a status line
// whenever nothing has been written for maxSilence, or never if maxSilence is 0.
func newProgress(w io.Writer, quiet bool, totalWork int64, maxSilence time.Duration) *progress {
	p := &progress{maxSilence: maxSilence, totalWork: totalWork, began: time.Now(), stop: make(chan struct{})}
	p.position.Store(new(position))
	switch {
	case quiet: // p.w stays nil, so nothing is written
		return p
	case isTerminal(w) && totalWork > 0:
		p.w = w
		p.startBar(totalWork)
		p.repeat(200*time.Millisecond, p.moveBar)
	default:
		p.w = w
		p.lastWriteAt = time.Now()
		if maxSilence > 0 {
			// Any other output postpones the status line, so poll for when it is due.
			pollPeriod := max(maxSilence/10, time.Millisecond)
			p.repeat(pollPeriod, p.printStatusLine)
		}
	}
	return p
}

// isTerminal reports whether w is a terminal that can display a progress bar.
func isTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd())) && os.Getenv("TERM") != "dumb"
}

// startBar draws a bar with the elapsed time on its left, the estimate on its right, and the status
// lines below it.
func (p *progress) startBar(totalWork int64) {
	p.barContainer = mpb.New(mpb.WithOutput(p.w), mpb.WithWidth(24))
	p.bar = p.barContainer.New(totalWork, mpb.BarStyle(),
		mpb.BarRemoveOnComplete(),
		mpb.PrependDecorators(decor.Elapsed(decor.ET_STYLE_MMSS), decor.Name(" ")),
		mpb.AppendDecorators(decor.Any(func(decor.Statistics) string { return p.formatEstimate(p.position.Load()) })),
		mpb.BarBtmExtender(p.statusRows()...),
	)
}

// statusRows returns the callbacks (fillers) that draw the status lines below the bar. Each line
// needs its own filler, because the mpb library erases only one line per filler when it redraws.
func (p *progress) statusRows() (rows []mpb.BarFiller) {
	const maxRows = 8  // enough for the activity, the rate and each operation
	var lines []string // shared by the fillers, so that they all show the same position
	writeRow := func(w io.Writer, row int) error {
		if row == 0 { // mpb draws the rows in order, so a redraw begins here
			lines = p.position.Load().lines()
		}
		if row >= len(lines) {
			return nil
		}
		width := min(report.TerminalOf(p.w).Columns, 80)
		_, err := fmt.Fprintln(w, report.Shorten(lines[row], width))
		return err
	}
	for row := range maxRows {
		fill := func(w io.Writer, _ decor.Statistics) error { return writeRow(w, row) }
		rows = append(rows, mpb.BarFillerFunc(fill))
	}
	return rows
}

// moveBar moves the bar to the current position. It stays below the total, because mpb removes a
// bar that is complete.
func (p *progress) moveBar() { p.bar.SetCurrent(min(p.position.Load().workDone, p.totalWork-1)) }

// formatEstimate formats the share that is done, and the time left if that is known.
func (p *progress) formatEstimate(pos *position) string {
	text := fmt.Sprintf("%d %%", 100*pos.workDone/max(p.totalWork, 1))
	if pos.timeLeft > 0 {
		text += fmt.Sprintf(", %s left", pos.timeLeft.Round(time.Second))
	}
	return text
}

// withEstimate appends the percentage done and the time left to text, unless both are still zero.
func (p *progress) withEstimate(text string, pos *position) string {
	if pos.workDone == 0 && pos.timeLeft == 0 {
		return text
	}
	return text + ", " + p.formatEstimate(pos)
}

// repeat calls f periodically on a new goroutine, until the display is closed.
func (p *progress) repeat(period time.Duration, f func()) {
	p.goroutines.Go(func() {
		tick := time.NewTicker(period)
		defer tick.Stop()
		for {
			select {
			case <-p.stop:
				return
			case <-tick.C:
				f()
			}
		}
	})
}

// printStatusLine writes the position in one line, if nothing has been written for p.maxSilence.
func (p *progress) printStatusLine() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Since(p.lastWriteAt) < p.maxSilence {
		return
	}
	pos := p.position.Load()
	parts := pos.lines()
	parts[0] = p.withEstimate(parts[0], pos) // the activity; the other parts are its details
	for i, part := range parts {
		parts[i] = strings.Join(strings.Fields(part), " ") // remove the padding of columns
	}
	p.writeLine(strings.Join(parts, "; "))
}

// writeLine writes one line of text. The caller must hold p.mu. Write errors are ignored, because
// there is nowhere else to report them.
func (p *progress) writeLine(text string) {
	p.lastWriteAt = time.Now()
	_, _ = fmt.Fprintln(p.w, text)
}

// setPosition sets the position to display. It never blocks, even if the terminal does.
func (p *progress) setPosition(pos position) { p.position.Store(&pos) }

// setWorkDone sets the amount of work done and the current activity. It estimates the remaining
// time by assuming a constant pace.
func (p *progress) setWorkDone(done int64, format string, args ...any) {
	pos := position{workDone: done, activity: fmt.Sprintf(format, args...)}
	if done > 0 {
		elapsed := time.Since(p.began)
		pos.timeLeft = time.Duration(float64(elapsed) * float64(p.totalWork-done) / float64(done))
	}
	p.setPosition(pos)
}

// announceStep prints the name of a step that begins, unless there is a bar.
func (p *progress) announceStep(name string) {
	if p.barContainer == nil {
		p.printNote("%s", p.withEstimate(name, p.position.Load()))
	}
}

// printNote prints a message that the progress bar does not overwrite. With --quiet, p.w is nil and
// it prints nothing. Write errors are ignored, because there is nowhere else to report them.
func (p *progress) printNote(format string, args ...any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	text := fmt.Sprintf(format, args...)
	switch {
	case p.barContainer != nil:
		_, _ = fmt.Fprintln(p.barContainer, text)
	case p.w != nil:
		p.writeLine(text)
	}
}

// close stops the periodic output and erases the bar. It waits until both have ended.
func (p *progress) close() {
	close(p.stop)
	p.goroutines.Wait()
	if p.bar != nil {
		p.bar.Abort(true) // and erase it
		p.barContainer.Wait()
	}
}
