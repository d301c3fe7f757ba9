package compare

import (
	"slices"

	"commitlab/bench/internal/human"
	"commitlab/bench/result"
)

// JobMeasures lists what is compared for each job, the most important first.
var JobMeasures = []result.Measure{result.CPUTime, result.WallTime, result.WrittenBytes, result.MemoryBytes}

// A Job compares builds of the store in one benchmark at full speed.
type Job struct {
	Name  string    `json:"name"`
	Sides []JobSide `json:"sides"` // the first is the baseline
}

// A JobSide holds the results of one build in a Job.
type JobSide struct {
	Config string `json:"config"`
	// Amounts has the measures that the build has reported. It is empty if the job is missing from the build.
	Amounts map[result.Measure]*Amount `json:"amounts"`
	Runs    int                        `json:"runs"`
	Error   string                     `json:"error,omitempty"` // see result.JobRun
}

// compareJobs compares the runs of each job round by round. The first configuration is the baseline.
func compareJobs(runs []result.JobRun, configs []string) (jobs []Job) {
	var names []string
	for _, run := range runs {
		names = result.AppendNew(names, run.Job)
	}
	for _, name := range names {
		job := Job{Name: name}
		var baseline map[result.Measure][]sample
		for _, config := range configs {
			side := JobSide{Config: config, Amounts: map[result.Measure]*Amount{}}
			samples := map[result.Measure][]sample{}
			for _, run := range filter(runs, func(run result.JobRun) bool { return run.Job == name && run.Config == config }) {
				side.Error = run.Error // a failure is the last run
				for m, value := range run.Values {
					samples[m] = append(samples[m], sample{run.Round, value})
				}
			}
			for m, own := range samples {
				side.Amounts[m] = compareAmounts(baseline[m], own, true)
			}
			if baseline == nil {
				baseline = samples
			}
			side.Runs = len(samples[result.CPUTime])
			job.Sides = append(job.Sides, side)
		}
		jobs = append(jobs, job)
	}
	return jobs
}

// weighJobs withdraws the gains of a build that did less work under load. It has probably left out the
// same work at full speed.
func (t *Table) weighJobs() {
	if t.Comparison == nil {
		return
	}
	for _, job := range t.Jobs {
		for _, side := range job.Sides {
			didLess := slices.ContainsFunc(t.Comparison.Sides, func(s Side) bool {
				return s.Name == side.Config && s.DidLessWork()
			})
			for _, a := range side.Amounts {
				if didLess && (Cell{Ratio: a.Ratio, Verdict: a.Verdict}).appears(Better) {
					a.Verdict = LessWork
				}
			}
		}
	}
}

// OnlyJobs reports whether the study ran jobs, and nothing under load.
func (t *Table) OnlyJobs() bool { return t.Plan.OnlyJobs }

func claimsOfJobs(jobs []Job) (claims []claim) {
	for _, job := range jobs {
		for _, side := range job.Sides {
			claims = append(claims, claimsOfAmounts(side.Amounts, JobMeasures)...)
		}
	}
	return claims
}

// checkJobs checks each build against the baseline. Only the CPU time is steady enough to decide on.
func (f *Findings) checkJobs(jobs []Job) {
	compared := 0
	for _, job := range jobs {
		baseline := job.Sides[0]
		for _, side := range job.Sides[1:] {
			name := side.Config + ", " + job.Name
			switch {
			case side.Error != "" && baseline.Error == "":
				f.worse = append(f.worse, name+": "+side.Error)
			case side.Error != "":
				f.addUndecided(name, "as in the baseline, it "+side.Error)
			case baseline.Error != "":
				f.Caveats = append(f.Caveats, name+": not compared, because in the baseline it "+baseline.Error)
			case baseline.Runs == 0:
				f.Caveats = append(f.Caveats, name+": not compared, because the baseline does not have this job")
			case side.Runs == 0:
				f.addUndecided(name, "only the baseline has this job")
			default:
				compared++
				f.checkAmounts(name, side.Amounts, JobMeasures, result.CPUTime)
			}
		}
	}
	if compared > 0 {
		f.cover(human.Count(compared/(len(jobs[0].Sides)-1), "job") + " at full speed")
	}
}
