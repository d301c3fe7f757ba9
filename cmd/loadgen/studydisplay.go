package main

import (
	"fmt"
	"sync"

	"commitlab/bench/report"
	"commitlab/bench/study"
)

// A studyDisplay shows the progress and the notes of a study. It is not safe for concurrent use.
type studyDisplay struct {
	console console
	quiet   bool

	progress *progress
	live     report.Live
	stage    string
}

// newStudyDisplay returns an open display. The caller must close it.
func newStudyDisplay(con console, quiet bool) *studyDisplay {
	d := &studyDisplay{console: con, quiet: quiet}
	d.open()
	return d
}

func (d *studyDisplay) open() {
	d.progress = newProgress(d.console.stderr, d.quiet, studyBarTotal, d.console.statusEvery)
}

// update shows the current progress, and announces the stage if it has changed.
func (d *studyDisplay) update(current study.Progress) {
	d.progress.setPosition(positionOf(current, &d.live))
	if current.Stage != d.stage {
		d.stage = current.Stage
		d.progress.announceStep(d.stage)
	}
}

func (d *studyDisplay) printNote(line string) { d.progress.printNote("%s", line) }

// close removes the bar. The display can be opened again.
func (d *studyDisplay) close() { d.progress.close() }

// studyBarTotal is the total of a study's progress bar.
const studyBarTotal = 1000

// positionOf converts the progress of a study to what the progress bar shows. While a run is
// measuring, that includes lines with its current rate and latencies, which live formats.
func positionOf(current study.Progress, live *report.Live) position {
	p := position{
		workDone: int64(studyBarTotal * current.DoneShare),
		timeLeft: current.TimeLeft,
		activity: current.Stage + ": " + current.Activity,
	}
	run := current.Run
	if run.FilledShare > 0 { // the run is filling the commit log
		p.activity += fmt.Sprintf(" (%.0f %% of the log)", 100*run.FilledShare)
	}
	if run.Measuring {
		// Leave the percentiles to the display's goroutine, so that the generator is not delayed.
		p.details = sync.OnceValue(func() []string { return live.Lines(run.Achieved, run.Recent, run.Waiting) })
	}
	return p
}
