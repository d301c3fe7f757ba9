package main

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/vbauerster/mpb/v8"
	"github.com/vbauerster/mpb/v8/decor"
	"golang.org/x/term"
)

// progress shows on stderr how far a command is and how long it still takes: a bar on a
// terminal, in colour unless NO_COLOR is set; lines elsewhere, one for each note and one
// whenever nothing was written for a while; nothing when quiet. Safe for concurrent use.
type progress struct {
	w     io.Writer // nil when quiet
	every time.Duration
	total int64
	began time.Time

	bars *mpb.Progress // nil without a terminal
	bar  *mpb.Bar

	mu    sync.Mutex
	text  string    // guarded by mu; what is going on
	ready int64     // guarded by mu; how much of total is done
	spoke time.Time // guarded by mu; when the last line was written

	stop chan struct{}
	done sync.WaitGroup
}

// newProgress begins; total is how much there is to do, in any unit.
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
		p.spoke = time.Now()
		p.done.Go(p.speakUp)
	}
	return p
}

// isTerminal reports whether w understands a bar.
func isTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd())) && os.Getenv("TERM") != "dumb"
}

func (p *progress) startBar(total int64) {
	p.bars = mpb.New(mpb.WithOutput(p.w), mpb.WithWidth(24))
	p.bar = p.bars.New(total, mpb.BarStyle().FillerMeta(func(s string) string { return colour(green, s) }),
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
			_, err := fmt.Fprintln(w, shorten(p.text))
			return err
		})),
	)
}

// left states how long the rest takes at the speed so far; "" if that is not known yet. It
// is called with mu held.
func (p *progress) left() string {
	if p.ready <= 0 || p.ready >= p.total {
		return ""
	}
	rest := time.Duration(float64(time.Since(p.began)) * float64(p.total-p.ready) / float64(p.ready))
	return fmt.Sprintf(", %s left", rest.Round(time.Second))
}

// shorten leaves out the middle of a text that has no room in one line: its beginning is how
// far the work is, its end the latest figures.
func shorten(text string) string {
	r := []rune(text)
	if len(r) <= 80 {
		return text
	}
	return string(r[:39]) + "…" + string(r[len(r)-40:])
}

// Colours, as terminals take them.
const (
	green  = "32"
	yellow = "33"
)

func colour(c, text string) string {
	if os.Getenv("NO_COLOR") != "" {
		return text
	}
	return "\x1b[" + c + "m" + text + "\x1b[0m"
}

// speakUp writes a status line whenever nothing was written for a while.
func (p *progress) speakUp() {
	tick := time.NewTicker(max(p.every/10, time.Millisecond))
	defer tick.Stop()
	for {
		select {
		case <-p.stop:
			return
		case <-tick.C:
			p.mu.Lock()
			if time.Since(p.spoke) >= p.every {
				p.line(p.text + p.left())
			}
			p.mu.Unlock()
		}
	}
}

// line is called with mu held. Errors of the writer are
// dropped: there is nowhere else to show them.
func (p *progress) line(text string) {
	p.spoke = time.Now()
	_, _ = fmt.Fprintln(p.w, text)
}

// at shows how far the work is and what is going on.
func (p *progress) at(done int64, format string, args ...any) {
	p.mu.Lock()
	p.text, p.ready = fmt.Sprintf(format, args...), done
	p.mu.Unlock()
	if p.bar != nil {
		p.bar.SetCurrent(done)
	}
}

// step is at for something that begins: without a bar it is a line at once.
func (p *progress) step(done int64, format string, args ...any) {
	p.at(done, format, args...)
	if p.bars == nil && p.w != nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.line(p.text + p.left())
	}
}

// note writes a line that stays.
func (p *progress) note(format string, args ...any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch text := fmt.Sprintf(format, args...); {
	case p.bars != nil:
		text += "\n"
		if strings.HasPrefix(text, "warning: ") {
			text = colour(yellow, text)
		}
		_, _ = fmt.Fprint(p.bars, text)
	case p.w != nil:
		p.line(text)
	}
}

// close ends; nothing is written after it has returned.
func (p *progress) close() {
	close(p.stop)
	p.done.Wait()
	if p.bar != nil {
		p.bar.Abort(true)
		p.bars.Wait()
	}
}
