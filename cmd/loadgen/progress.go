package main

import (
	"fmt"
	"io"
	"os"
	"sync"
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
	w     io.Writer // nil with --quiet
	every time.Duration
	total int64

	bars *mpb.Progress // nil if w is not a terminal
	bar  *mpb.Bar

	mu        sync.Mutex
	began     time.Time // of the work that total counts; guarded by mu
	text      string    // current activity; guarded by mu
	completed int64     // units of total completed; guarded by mu
	lastStep  string    // name of the current step; guarded by mu
	lastLine  time.Time // when the last line was written; guarded by mu

	stop chan struct{}
	done sync.WaitGroup
}

// newProgress starts a progress display. total is the amount of work, in any unit. every is the
// period of silence after which a status line is printed, or 0 for never.
func newProgress(w io.Writer, quiet bool, total int64, every time.Duration) *progress {
	p := &progress{every: every, total: total, began: time.Now(), stop: make(chan struct{})}
	switch {
	case quiet:
		return p
	case isTerminal(w):
		p.w = w
		p.startBar(total)
	default:
		p.w = w
		p.lastLine = time.Now()
		if every > 0 {
			p.done.Go(p.printStatusLines)
		}
	}
	return p
}

// isTerminal reports whether w is a terminal that can display a progress bar.
func isTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd())) && os.Getenv("TERM") != "dumb"
}

func (p *progress) startBar(total int64) {
	p.bars = mpb.New(mpb.WithOutput(p.w), mpb.WithWidth(24))
	p.bar = p.bars.New(total, mpb.BarStyle(),
		mpb.BarRemoveOnComplete(),
		mpb.PrependDecorators(decor.Elapsed(decor.ET_STYLE_MMSS), decor.Name(" ")),
		mpb.AppendDecorators(decor.Percentage(), decor.Any(func(decor.Statistics) string {
			p.mu.Lock()
			defer p.mu.Unlock()
			return p.left()
		})),
		mpb.BarBtmExtender(mpb.BarFillerFunc(func(w io.Writer, _ decor.Statistics) error {
			p.mu.Lock()
			defer p.mu.Unlock()
			_, err := fmt.Fprintln(w, report.Shorten(p.text, min(report.TerminalOf(p.w).Columns, 80)))
			return err
		})),
	)
}

// left formats the estimated remaining time, or returns "" if there is no estimate yet. The caller
// must hold p.mu.
func (p *progress) left() string {
	if p.completed <= 0 || p.completed >= p.total {
		return ""
	}
	rest := time.Duration(float64(time.Since(p.began)) * float64(p.total-p.completed) / float64(p.completed))
	return fmt.Sprintf(", %s left", rest.Round(time.Second))
}

// printStatusLines writes a status line whenever nothing has been written for p.every, until the
// progress display is closed.
func (p *progress) printStatusLines() {
	tick := time.NewTicker(max(p.every/10, time.Millisecond))
	defer tick.Stop()
	for {
		select {
		case <-p.stop:
			return
		case <-tick.C:
			p.mu.Lock()
			if time.Since(p.lastLine) >= p.every {
				p.line(p.text + p.left())
			}
			p.mu.Unlock()
		}
	}
}

// line writes one line of text. The caller must hold p.mu. Write errors are ignored, because there
// is nowhere else to report them.
func (p *progress) line(text string) {
	p.lastLine = time.Now()
	_, _ = fmt.Fprintln(p.w, text)
}

// at updates the amount of work done and the description of the current activity.
func (p *progress) at(done int64, format string, args ...any) {
	p.mu.Lock()
	p.text, p.completed = fmt.Sprintf(format, args...), done
	p.mu.Unlock()
	if p.bar != nil {
		p.bar.SetCurrent(done)
	}
}

// step updates the amount of work done and the current activity, which is part of the named step.
// If there is no progress bar, it prints one line when the step changes.
func (p *progress) step(done int64, name, activity string) {
	p.at(done, "%s: %s", name, activity)
	p.mu.Lock()
	defer p.mu.Unlock()
	if done == 0 && name != p.lastStep { // the estimate leaves out the pilot
		p.began = time.Now()
	}
	if p.bars == nil && p.w != nil && name != p.lastStep {
		p.line(name + p.left())
	}
	p.lastStep = name
}

// note prints a message that the progress bar does not overwrite.
func (p *progress) note(format string, args ...any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch text := fmt.Sprintf(format, args...); {
	case p.bars != nil:
		_, _ = fmt.Fprintln(p.bars, text)
	case p.w != nil:
		p.line(text)
	}
}

// close stops the progress display. Nothing is written after it returns.
func (p *progress) close() {
	close(p.stop)
	p.done.Wait()
	if p.bar != nil {
		p.bar.Abort(true)
		p.bars.Wait()
	}
}
