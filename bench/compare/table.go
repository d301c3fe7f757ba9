package compare

import (
	"time"

	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// A Table holds everything that the terminal, the HTML report and the exports show about the runs
// of a study on one disk. They format it and compute no statistic of their own. It is read-only.
type Table struct {
	Dirs  []string     `json:"-"`
	Study result.Study `json:"-"`
	Disk  result.Disk  `json:"disk"`
	// Blocks is the number of blocks in which every configuration has been run.
	Blocks int `json:"blocks"`

	// DiskLimit is the highest rate that the model of an emulated disk allows for the workload, if
	// the lagging groups find nothing in the page cache. It is 0 for the real disk, and if the
	// other load alone exceeds the disk.
	DiskLimit float64 `json:"disk_limit,omitempty"`
	// WithoutLogs says that the result has no latency logs, so the table has no distributions.
	WithoutLogs bool `json:"without_logs,omitempty"`
	// Rows has the baseline first, and then the other configurations in the order of the study.
	Rows []Row `json:"rows"`
	// Latencies compares the configurations that have valid runs, at the highest step that they all
	// sustained, or else at the lowest. A configuration that declares a technique has a comparison
	// of its own. In a condition, the last configuration is compared with each of the others.
	Latencies []*Comparison `json:"-"`

	// NotInEffect lists what was asked for but was not in effect, each kind once.
	NotInEffect []result.Shortfall `json:"-"`
	// Failures lists the runs whose status is not OK, by block and configuration.
	Failures []Failure `json:"failures,omitempty"`
	// Notes hold what a reader must know, one sentence each: the study's notes, then those of the
	// analysis. RunNotes are the distinct notes of the runs, which are details.
	Notes    []string `json:"notes,omitempty"`
	RunNotes []string `json:"run_notes,omitempty"`
}

// Ladder reports whether the study has several steps.
func (t *Table) Ladder() bool { return len(t.Disk.Steps) > 1 }

// Searched reports whether the runs held rates. Otherwise the table has no highest rates.
func (t *Table) Searched() bool { return t.Study.Hold > 0 }

// A Row holds the results of one configuration.
type Row struct {
	Config string       `json:"config"`
	Store  result.Store `json:"store"`
	// Runs holds the valid runs, by block. If it is empty, so are all the following fields except
	// Steps, and Table.Failures says why.
	Runs []RunRate `json:"runs"`

	// Highest is the highest rate that was held: the median of the runs.
	Highest Rate `json:"highest_rate,omitzero"`
	// Ratio is the highest rate divided by that of the baseline, and Verdict its meaning. They are
	// nil and empty for the baseline, for a configuration that declares a technique, and
	// if no block has a valid run of both. Ratio is also nil if either held no rate.
	Ratio   *Ratio  `json:"ratio,omitempty"`
	Verdict Verdict `json:"verdict,omitempty"`
	Limit   Limit   `json:"limit,omitzero"`
	// DiskRatio and DiskVerdict compare the highest rate with that of the same configuration on the
	// study's first disk.
	DiskRatio   *Ratio  `json:"disk_ratio,omitempty"`
	DiskVerdict Verdict `json:"disk_verdict,omitempty"`

	// Steps has one element for each of Disk.Steps, even if no run reached it.
	Steps []Step `json:"steps"`

	objective  result.Objective
	incomplete bool // see Table.ranWithout
}

// side returns the valid runs of r, for comparing latencies.
func (r *Row) side() Side {
	s := Side{Name: r.Config, Objective: r.objective, incomplete: r.incomplete}
	for _, run := range r.Runs {
		s.runs = append(s.runs, run.Run)
	}
	return s
}

// A RunRate is one valid run together with its highest rate.
type RunRate struct {
	Block   int         `json:"block"`
	Highest Rate        `json:"highest_rate,omitzero"`
	Run     *result.Run `json:"-"` // its Intervals give latency over time

	span span // in which the true rate lies
}

// reached reports whether the run began a step of Disk.Steps.
func (r RunRate) reached(step int) bool { return step < len(r.Run.Steps) && !r.Run.Steps[step].Hold }

// A Step holds the results of all valid runs of one configuration under one load.
type Step struct {
	result.Load
	// Reached counts the runs that began the step, and Met those in which it met the objective. If
	// Reached is 0, the following fields are empty.
	Reached int `json:"reached"`
	Met     int `json:"met"`
	// Missed lists the criteria that any run missed, the most frequent first.
	Missed []result.Criterion `json:"missed,omitempty"`
	// These rates are medians of the runs, in the units of result.Step.
	Achieved        float64           `json:"achieved"`
	CatchUpAchieved float64           `json:"catch_up_achieved"`
	FailedPuts      int64             `json:"failed_puts"`          // in all runs together
	Rejections      result.Rejections `json:"rejections,omitempty"` // the same by reason

	// Latency omits the metrics that have no values. result.Lateness is the generator's own delay.
	Latency map[result.Metric]Latency `json:"latency"`
	Cost    Cost                      `json:"cost"`
}

// A Latency is the distribution of one metric, merged over runs. The zero value, which a map
// returns for a missing metric, has a Count of 0.
type Latency struct {
	result.Summary
	// LowestP99 and HighestP99 give the spread between the runs.
	LowestP99  time.Duration `json:"lowest_p99_ns"`
	HighestP99 time.Duration `json:"highest_p99_ns"`
	Values     *hist.Dist    `json:"-"`
}

// TooFew reports whether there are too few values to estimate a percentile (0 to 100), which must
// then be marked.
func (l Latency) TooFew(percent float64) bool {
	return l.Count < Statistic{Percentile: percent}.MinValues()
}

// Cost holds the resources that a step used, over all runs together.
type Cost struct {
	// These are per acknowledged message.
	StoreCPU     time.Duration `json:"store_cpu_ns"`
	GeneratorCPU time.Duration `json:"generator_cpu_ns"`
	EmulatorCPU  time.Duration `json:"emulator_cpu_ns,omitempty"`
	Reads        float64       `json:"reads"` // device requests
	Writes       float64       `json:"writes"`
	ReadBytes    float64       `json:"read_bytes"`
	WrittenBytes float64       `json:"written_bytes"`

	// These are shares of the time, from 0 to 1.
	CPUBusy     float64 `json:"cpu_busy"`
	DeviceBusy  float64 `json:"device_busy"`
	CPUStall    float64 `json:"cpu_stall"`
	MemoryStall float64 `json:"memory_stall"`
	IOStall     float64 `json:"io_stall"`

	Unknown result.Unknown `json:"unknown,omitzero"` // in any of the runs
}

// MarshalJSON writes null for the values that are unknown.
func (c Cost) MarshalJSON() ([]byte, error) {
	type fields Cost
	return c.Unknown.Marshal(fields(c),
		[]string{"cpu_busy"},
		[]string{"reads", "writes", "read_bytes", "written_bytes", "device_busy"},
		[]string{"cpu_stall", "memory_stall", "io_stall"})
}

// A Failure is a run that did not end normally.
type Failure struct {
	Config string        `json:"config"`
	Block  int           `json:"block"`
	Status result.Status `json:"status"`
	Error  string        `json:"error"`
	// Valid reports whether the run is still evaluated, with its last step as a failing one.
	Valid bool `json:"valid"`
}
