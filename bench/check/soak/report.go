package soak

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
	"time"

	"commitlab/bench/internal/human"
	"commitlab/bench/machine/host"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
	"commitlab/engine/audit"
)

// A Report holds the measurements of a soak run.
type Report struct {
	NotInEffect []result.Shortfall // the techniques that the store could not use

	options Options
	host    host.Facts
	began   time.Time
	lives   []life
	failure error         // why the run ended early, unless it was cancelled
	audit   *audit.Report // nil if the run ended early
}

type outcome string

const (
	passed       outcome = "ok"
	failed       outcome = "FAILED"
	notEvaluated outcome = "not evaluated"
)

func passedIf(ok bool) outcome {
	if ok {
		return passed
	}
	return failed
}

// A verdict is the outcome of one check, together with the measurements that support the outcome.
type verdict struct {
	check    string
	outcome  outcome
	evidence string
}

// Failed reports whether any check failed.
func (r *Report) Failed() bool {
	return slices.ContainsFunc(r.verdicts(), func(v verdict) bool { return v.outcome == failed })
}

func (r *Report) verdicts() []verdict {
	switch {
	case r.failure != nil:
		return []verdict{{"run", failed, r.failure.Error()}}
	case r.audit == nil:
		return []verdict{{"run", notEvaluated, "it was stopped before its end"}}
	}
	var readBack int64
	for _, l := range r.lives {
		readBack += l.readBack
	}
	all := []verdict{
		{"messages", passed, fmt.Sprintf("%s messages were read back after %d kills; no acknowledged message is lost or corrupt", chart.Count(readBack), len(r.lives))},
		r.objectiveVerdict(),
	}
	for _, of := range []resource{memory, descriptors, mappings} {
		within, across := rise(of, r.lives)
		v := verdict{resourceNames[of], passedIf(max(within, across) <= slack[of]),
			fmt.Sprintf("minimum usage grew by %s within one process and by %s across restarts; the allowed growth is %s", of.format(within), of.format(across), of.format(slack[of]))}
		if need := r.options.shortestLife(of); r.options.KillEvery < need {
			v.outcome, v.evidence = notEvaluated, fmt.Sprintf("this check needs at least %v between kills", need)
		}
		all = append(all, v)
	}
	for _, of := range []resource{logDisk, queueDisk, indexDisk} {
		most, bound := peak(of, r.lives...), r.options.diskBounds()[of]
		all = append(all, verdict{resourceNames[of], passedIf(most <= bound), fmt.Sprintf("the files used at most %s of disk space; the limit is %s", of.format(most), of.format(bound))})
	}
	a := r.audit
	evidence := fmt.Sprintf("%d faults in %s records, %s queue entries and %s index items", a.FaultCount, chart.Count(a.CommitLog.Records), chart.Count(a.Queues.Entries), chart.Count(a.Index.Items))
	return append(all, verdict{"audit", passedIf(a.Clean()), evidence})
}

// objectiveVerdict checks that every step met the objective or is excused.
func (r *Report) objectiveVerdict() verdict {
	missed, o := r.misses(), r.options.Plan.Objective
	return verdict{"objective", passedIf(len(missed.list) == missed.excused), fmt.Sprintf("%v; the p99 limits are %v and %v", missed, o.Put, o.EndToEnd)}
}

// Text writes the report to out: the number of missed steps, the load and the machine, the missed
// steps, the latencies and the resource use of each life, and the outcome of each check.
func (r *Report) Text(out io.Writer) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	missed := r.misses()
	fmt.Fprintf(w, "%v.\n\n", missed)
	r.writeConditions(w)
	missed.writeTable(w)
	fmt.Fprintln(w, "\nlife\tappends\tsteps met\tappend p99\tappend max\tend-to-end p99\trestart\tread back")
	for i, l := range r.lives {
		fmt.Fprintf(w, "%d\t%s\n", i+1, l.latencyRow())
	}
	fmt.Fprint(w, "\nlife")
	for _, name := range resourceNames {
		fmt.Fprint(w, "\t", name)
	}
	for i, l := range r.lives {
		fmt.Fprint(w, "\n", i+1)
		for of := range resourceCount {
			if of <= mappings {
				fmt.Fprintf(w, "\t%s, %s", of.format(l.floor(of, 2)), of.format(l.floor(of, 4)))
			} else {
				fmt.Fprint(w, "\t", of.format(peak(of, l)))
			}
		}
	}
	fmt.Fprint(w, "\n\nThe latencies are those of the life's worst step. The restart is the time to open the store after\n",
		"the life's kill. Memory (anonymous, less the cache), descriptors and shared mappings are the minima\n",
		"of the second and the last quarter of the life. The disk space is the maximum.\n\n")
	for _, v := range r.verdicts() {
		fmt.Fprintf(w, "%s\t%s\t%s\n", v.check, v.outcome, v.evidence)
	}
	return w.Flush()
}

// latencyRow returns the cells of a life's row in the table of latencies, separated by tabs.
func (l life) latencyRow() string {
	var puts, met int64
	var p99, longest, endToEnd time.Duration
	for _, step := range l.steps {
		put := step.Latency[result.Append]
		puts, p99, longest = puts+put.Count, max(p99, put.P99), max(longest, put.Max)
		endToEnd = max(endToEnd, step.Latency[result.EndToEnd].P99)
		if step.Met {
			met++
		}
	}
	return fmt.Sprintf("%s\t%d of %d\t%s\t%s\t%s\t%s\t%s", chart.Count(puts), met, len(l.steps),
		duration(p99), duration(longest), duration(endToEnd), duration(l.opening), chart.Count(l.readBack))
}

func (r *Report) writeConditions(w io.Writer) {
	o, load, h := r.options, r.options.Plan.Workload, r.host
	commit, limit := cmp.Or(h.Revision, "unknown"), "no memory limit"
	if h.Modified {
		commit += " with uncommitted changes"
	}
	if o.Plan.MemoryLimit > 0 {
		limit = "memory limit " + human.Size(o.Plan.MemoryLimit)
	}
	fmt.Fprintf(w, "soak\t%s on %s, %d lives of %v that each end with SIGKILL\n", load.Name, o.Config, o.Lives(), o.KillEvery)
	fmt.Fprintf(w, "load\t%s messages/s on %d queues, log %s, %s\n", chart.Count(int64(o.Plan.Steps[0].Offered)), load.Topics*load.Queues, human.Size(int64(load.Log)), limit)
	fmt.Fprintf(w, "machine\t%d CPUs (%s), %s %s, %s, %s\n", h.CPUs, h.CPUModel, h.OS, h.Kernel, h.Dir.FileSystem, h.GoVersion)
	fmt.Fprintf(w, "commit\t%s\nstarted\t%s\n", commit, r.began.UTC().Format(time.RFC3339))
}

// duration formats d, which is 0 if it was not measured.
func duration(d time.Duration) string {
	if d == 0 {
		return "-"
	}
	return chart.Duration(float64(d))
}
