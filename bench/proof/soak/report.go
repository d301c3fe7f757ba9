package soak

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
	"time"

	"commitlab/bench/host"
	"commitlab/bench/report/chart"
	"commitlab/engine/audit"
)

// A Report holds the measurements of a soak run.
type Report struct {
	options   Options
	host      host.Facts
	began     time.Time
	lives     []life
	failure   error         // why the run ended early, unless it was cancelled
	sampleErr error         // the last failure to sample the resources
	audit     *audit.Report // nil if the run ended early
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
	var sum Puts
	var readBack int64
	for _, l := range r.lives {
		p := l.puts
		sum.Count, sum.Busy, sum.Stalled = sum.Count+p.Count, sum.Busy+p.Busy, sum.Stalled+p.Stalled
		readBack += l.restart.Messages
	}
	all := []verdict{
		{"messages", passed, fmt.Sprintf("%s messages were read back after %d kills; no acknowledged message is lost or corrupt", chart.Count(readBack), len(r.lives))},
		{"busy puts", passedIf(sum.Busy == 0), fmt.Sprintf("%s of %s puts took over %v, not counting %s slow puts during stalls of the whole machine",
			chart.Count(sum.Busy), chart.Count(sum.Count), time.Duration(r.options.Spec.Broker.BusyAfter), chart.Count(sum.Stalled))},
	}
	if r.sampleErr != nil {
		all = append(all, verdict{"resources", failed, r.sampleErr.Error()})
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

// Text writes the report to out: a description of the load and the machine, a table of latencies, a
// table of resource use, and the outcome of each check. Both tables have one row for each child
// process that ran the load.
func (r *Report) Text(out io.Writer) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	r.writeConditions(w)
	fmt.Fprintln(w, "\nlife\tputs\tp99\tmax\tbusy\tin stalls\tmax hiccup\ttailed\tcaught up\tlooked up\trestart\tread back")
	for i, l := range r.lives {
		p, restart := l.puts, "-\t-"
		if l.restart.Open > 0 {
			restart = duration(l.restart.Open) + "\t" + duration(l.restart.Check)
		}
		fmt.Fprintf(w, "%d\t%s\t%s\t%s\t%d\t%d\t%s\t%s\t%s\t%s\t%s\n", i+1, chart.Count(p.Count), duration(p.P99), duration(p.Max), p.Busy, p.Stalled,
			duration(p.Hiccup), host.Size(p.TailBytes), host.Size(p.CatchUpBytes), host.Size(p.LookupBytes), restart)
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
	fmt.Fprint(w, "\n\nThe restart is the time to open the store after the life's kill. Memory (resident and anonymous),\n",
		"descriptors and mappings are the floors (minima) of the second and the last quarter of the life.\n",
		"The cgroup's memory, which includes the page cache, and the disk space are peaks.\n\n")
	for _, v := range r.verdicts() {
		fmt.Fprintf(w, "%s\t%s\t%s\n", v.check, v.outcome, v.evidence)
	}
	return w.Flush()
}

func (r *Report) writeConditions(w io.Writer) {
	o, load, h := r.options, r.options.Spec.Broker, r.host
	commit, limit := cmp.Or(h.Revision, "unknown"), "no memory limit"
	if h.Modified {
		commit += " with uncommitted changes"
	}
	if o.MemoryLimit > 0 {
		limit = "memory limit " + host.Size(o.MemoryLimit)
	}
	fmt.Fprintf(w, "soak\t%s on %s, %d lives of %v that each end with SIGKILL\n", load.Name, o.Config, o.Lives(), o.KillEvery)
	fmt.Fprintf(w, "load\t%s messages/s on %d queues, log %s, %s\n", chart.Count(int64(load.Rate)), load.Topics*load.Queues, host.Size(o.Spec.Options.MaxLogBytes), limit)
	fmt.Fprintf(w, "machine\t%d CPUs (%s), %s %s, %s, %s\n", h.CPUs, h.CPUModel, h.OS, h.Kernel, h.Dir.FileSystem, h.GoVersion)
	fmt.Fprintf(w, "commit\t%s\nstarted\t%s\n", commit, r.began.UTC().Format(time.RFC3339))
}

func duration(d time.Duration) string { return chart.Duration(float64(d)) }
