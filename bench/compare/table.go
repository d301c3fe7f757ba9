package compare

import (
	"commitlab/bench/result"
)

// A Table holds everything that the terminal, the HTML report and the exports show about the runs
// of a study on one disk. They format it and compute no statistic of their own. It is read-only.
type Table struct {
	Dirs  []string     `json:"-"`
	Plan  result.Study `json:"-"` // the whole study
	Study result.Study `json:"-"` // as it applies on Disk; see result.Study.On
	Disk  result.Disk  `json:"disk"`
	// CompleteBlocks is the number of blocks in which every configuration has been run.
	CompleteBlocks int `json:"blocks"`

	// DiskRateLimit is the highest rate that the model of an emulated disk allows for the workload,
	// if the lagging groups find nothing in the page cache. It is 0 for the real disk, and if the
	// other load alone exceeds the disk.
	DiskRateLimit float64 `json:"disk_limit,omitempty"`
	// MemoryLimited says that a run had a memory limit, and LimitedByEviction that the lab kept to it
	// by evicting pages.
	MemoryLimited     bool `json:"-"`
	LimitedByEviction bool `json:"limited_by_eviction,omitempty"`
	// WithoutLogs says that the result has no latency logs, so the table has no distributions.
	WithoutLogs bool `json:"without_logs,omitempty"`
	// Rows has the baseline first, and then the other configurations in the order of the study.
	Rows []Row `json:"rows"`
	// Comparison holds the latencies of the configurations that have valid runs, at the highest
	// step that they all sustained, or else at the lowest. It is nil if there is no such step.
	Comparison *Comparison `json:"-"`
	// ByStep has a comparison for each of Disk.Steps, if the study has several fixed rates.
	ByStep []*Comparison `json:"-"`
	// AcrossDisks compares the disks of a study that has a single configuration and fixed rates. It is
	// the same in all tables, and nil in other studies.
	AcrossDisks *Comparison `json:"-"`
	// Jobs compares the builds at full speed. Only the first table has any.
	Jobs []Job `json:"jobs,omitempty"`

	// NotInEffect lists what was asked for but was not in effect, each kind once.
	NotInEffect []result.Shortfall `json:"-"`
	// Failures lists the runs whose status is not OK, by block and configuration.
	Failures []Failure `json:"failures,omitempty"`
	// Notes hold what a reader must know, one sentence each: the study's notes, then those of the
	// analysis. RunNotes are the distinct notes of the runs, which are details.
	Notes    []string `json:"notes,omitempty"`
	RunNotes []string `json:"run_notes,omitempty"`

	rateClaims []claim // the comparisons of the highest rates in Rows
}

// HasSeveralSteps reports whether the study has several steps.
func (t *Table) HasSeveralSteps() bool { return len(t.Disk.Steps) > 1 }

// AllComparisons returns the comparison at each step if there are such, and otherwise t.Comparison, if any.
func (t *Table) AllComparisons() []*Comparison {
	if len(t.ByStep) > 0 || t.Comparison == nil {
		return t.ByStep
	}
	return []*Comparison{t.Comparison}
}

// HasRateSearch reports whether the runs searched for their highest sustainable rate.
func (t *Table) HasRateSearch() bool { return t.Study.HoldDuration > 0 }

// A Failure is a run that did not end normally.
type Failure struct {
	Config string        `json:"config"`
	Block  int           `json:"block"`
	Status result.Status `json:"status"`
	Error  string        `json:"error"`
	// Valid reports whether the run is still evaluated, with its last step as a failing one.
	Valid bool `json:"valid"`
}
