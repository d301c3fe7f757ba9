package main

import (
	"encoding/json"
	"fmt"
	"io"
	"time"

	"commitlab/bench/host"
	"commitlab/bench/report"
	"commitlab/bench/result"
	"commitlab/bench/scenario"
	"commitlab/bench/study"
)

// perRun is about what a run takes beside its window, warm-up and rest: a process, its files.
const perRun = 350 * time.Millisecond

// printPlan prints what a study would do from where it is, and how large a difference would show.
func printPlan(w io.Writer, dir *result.Dir, spec study.Spec) error {
	s, left := dir.Study, study.Remaining(dir)
	fmt.Fprintf(w, "Study %s: %d cells in %d blocks, %d runs", s.Title(), len(s.Cells), s.OwnBlocks(), len(s.Order))
	if done := len(s.Order) - len(left); done > 0 {
		fmt.Fprintf(w, ", %d of them done", done)
	}
	fmt.Fprintln(w)
	var rows [][]string
	var length time.Duration
	var written, largest int64
	for _, cell := range s.Cells {
		var load scenario.Spec
		if err := json.Unmarshal(cell.Spec, &load); err != nil {
			return fmt.Errorf("cell %s: spec: %w", cell.Name, err)
		}
		warmup, window := time.Duration(cell.WarmupNs), time.Duration(cell.DurationNs)
		run := warmup + window + perRun
		if spec.Cooldown != nil {
			run += time.Duration(*spec.Cooldown)
		}
		for _, slot := range left {
			if slot.Cell == cell.Name {
				length, written, largest = length+run, written+load.MaxBytes, max(largest, load.MaxBytes)
			}
		}
		rows = append(rows, []string{cell.Name, cell.Pace, warmup.String(), window.String(), host.Size(load.MaxBytes)})
	}
	report.Tabulate(w, "Runs of each block, in an order drawn anew for each", []string{"cell", "rate", "warm-up", "window", "at most"}, rows)

	fmt.Fprintf(w, "\nDuration: about %s", length.Round(time.Second))
	if limit := time.Duration(spec.Limit); limit > 0 {
		fmt.Fprintf(w, ", and no block begins that would end after %s", limit)
	}
	fmt.Fprintf(w, ".\nBytes: at most %s at a time, %s in all.\n", host.Size(largest), host.Size(written))
	if err := study.CheckBlocks(*s); err != nil {
		fmt.Fprintf(w, "Conclusions: none, since %v.\n", err)
		return nil
	}
	blocks := fmt.Sprintf("%d blocks", s.Blocks)
	if s.Shard != nil {
		blocks = "the " + blocks + " of all shards"
	}
	fmt.Fprintf(w, "Smallest difference that %s would show, by how much the ratio of two equal runs varies from block to block:\n", blocks)
	for _, percent := range []int{2, 10, 50} {
		fmt.Fprintf(w, "  %3.0f %%  where it varies by %d %%\n", 100*(study.MinDetectableEffect(s.Blocks, float64(percent)/100)-1), percent)
	}
	return nil
}
