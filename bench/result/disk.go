package result

import (
	"cmp"
	"slices"
	"time"
)

// RealDisk is how a user names the disk under the directory of the stores.
const RealDisk = "real"

// A Disk is one of the disks of a study. Name and Model are zero for the real disk. A study with
// conditions has one for each of them.
type Disk struct {
	Name      string     `json:"name,omitempty"` // as the user gave it
	Model     *DiskModel `json:"model,omitempty"`
	Steps     []Load     `json:"steps"` // of every run on this disk
	Condition Condition  `json:"condition,omitzero"`
}

func (d Disk) String() string { return cmp.Or(d.Name, RealDisk) }

// Key distinguishes d from the other disks of its study.
func (d Disk) Key() string { return cmp.Or(d.Condition.Name, d.Name) }

// LabelSuffix returns the words that say where a configuration ran, such as " on gp3". It is empty
// for the real disk.
func (d Disk) LabelSuffix() string {
	switch {
	case d.Condition.Name != "":
		return " in condition " + d.Condition.Name
	case d.Model != nil:
		return " on " + d.Name
	}
	return ""
}

// A Condition replaces some fields of a study for the runs on one of its disks.
type Condition struct {
	Name     string   `json:"name"`
	Configs  []string `json:"configs"` // those that run in it
	Workload Workload `json:"workload"`
	Pressure string   `json:"pressure,omitempty"`
}

// RunsConfig reports whether a configuration runs on d. All do, unless d has a condition.
func (d Disk) RunsConfig(config string) bool {
	return d.Condition.Name == "" || slices.Contains(d.Condition.Configs, config)
}

// ForDisk returns a copy of the study with the settings that apply to the runs on d. A disk may
// have a condition, which overrides some settings and selects a subset of the configurations.
func (s Study) ForDisk(d Disk) Study {
	if d.Condition.Name == "" {
		return s
	}
	s.Workload = d.Condition.Workload
	s.Pressure = d.Condition.Pressure
	s.Configs = slices.DeleteFunc(slices.Clone(s.Configs), func(c Config) bool { return !d.RunsConfig(c.Name) })
	return s
}

// MaxRequestBytes is the size of the largest request. A larger one counts as several.
const MaxRequestBytes = 256 << 10

// A DiskModel holds the limits of an emulated disk. Reads and writes share them.
type DiskModel struct {
	IOPS           float64       `json:"iops"` // requests per second, or 0 for no limit
	BytesPerSecond float64       `json:"bytes_per_second"`
	Latency        time.Duration `json:"latency_ns"` // of every request; requests overlap
	// Seek is the time for which the disk is occupied before a request that does not start where
	// the previous one ended.
	Seek       time.Duration `json:"seek_ns,omitempty"`
	FileSystem string        `json:"file_system"` // ext4 or xfs
	// SmallFolios means that the page cache has only small pages, as for ext4 before Linux 6.16.
	SmallFolios bool `json:"small_folios,omitempty"`
}

// DiskUsage is what the emulator of a disk reports for a period.
type DiskUsage struct {
	CPU time.Duration `json:"cpu_ns"` // user and system time of the emulator
	// Requests and Bytes are what the disk served, as they count against its limits.
	Requests int64 `json:"requests"`
	Bytes    int64 `json:"bytes"`
	// Occupied is the time for which the disk had no capacity left for another request.
	Occupied time.Duration `json:"occupied_ns"`
	// ModelledTime sums the response times that the model gave the requests, waiting included.
	// ExtraDelay sums the times by which the emulator answered later than that.
	ModelledTime time.Duration `json:"modelled_ns"`
	ExtraDelay   time.Duration `json:"late_ns"`
}
