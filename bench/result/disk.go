package result

import (
	"cmp"
	"strings"
	"time"
)

// RealDisk is how a user names the disk under the directory of the stores.
const RealDisk = "real"

// A Disk is one of the disks of a study, and gets a table. Name and Model are zero for the real disk.
// A study with conditions has a Disk for each of them.
type Disk struct {
	Name  string     `json:"name,omitempty"` // as the user gave it
	Model *DiskModel `json:"model,omitempty"`
	Steps []Load     `json:"steps"` // of every run on this disk

	Condition Condition `json:"condition,omitzero"`
	// Varied is set in a study that varies a field of its workload, which has a Disk for each value.
	Varied *Varied `json:"varied,omitempty"`
}

// A Condition replaces some fields of a study for the runs on one Disk.
type Condition struct {
	Name     string `json:"name"` // unique in the study
	Pressure string `json:"pressure,omitempty"`
	// Configs selects among those of the study. Only versions 0.3 and 0.4 set it and Workload.
	Configs  []string  `json:"configs,omitempty"`
	Workload *Workload `json:"workload,omitempty"`
}

// UnderPressure returns d with a condition that sets the pressure, which is "" for none.
func (d Disk) UnderPressure(pressure string) Disk {
	d.Condition = Condition{Name: strings.TrimSuffix(d.String()+"+"+pressure, "+"), Pressure: pressure}
	return d
}

// HasCondition reports whether d has a condition.
func (d Disk) HasCondition() bool { return d.Condition.Name != "" }

// Key distinguishes d from the other disks of its study. It is empty for the real disk without a
// condition.
func (d Disk) Key() string {
	key := cmp.Or(d.Condition.Name, d.Name)
	if d.Varied != nil {
		key = strings.TrimPrefix(key+"+"+d.Varied.String(), "+")
	}
	return key
}

// Unvaried returns d without the value of a varied field.
func (d Disk) Unvaried() Disk {
	d.Varied = nil
	return d
}

// Label is like Key, but is never empty.
func (d Disk) Label() string { return cmp.Or(d.Key(), RealDisk) }

func (d Disk) String() string { return cmp.Or(d.Name, RealDisk) }

// LabelSuffix returns the words that say where a configuration ran, such as " on gp3" or
// " under cpu-hog=1". It is empty for the real disk without a condition.
func (d Disk) LabelSuffix() (words string) {
	if d.Name != "" {
		words = " on " + d.Name
	}
	switch c := d.Condition; {
	case c.Workload != nil:
		words += " in condition " + c.Name
	case c.Pressure != "":
		words += " under " + c.Pressure
	case d.HasCondition():
		words += " without pressure"
	}
	if d.Varied != nil {
		words += " " + d.Varied.Where()
	}
	return words
}

// MaxRequestBytes is the size of the largest request. A larger one counts as several.
const MaxRequestBytes = 256 << 10

// A DiskModel holds the settings of a disk that the lab creates. Only an emulated disk has limits,
// which reads and writes share. Any other is a loop device on the real disk.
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
	// ReadAheadBytes is 0 for DefaultReadAheadBytes.
	ReadAheadBytes int64 `json:"read_ahead_bytes,omitempty"`
}

// DefaultReadAheadBytes is Linux's default for a disk.
const DefaultReadAheadBytes = 128 << 10

// ReadAhead returns the disk's read-ahead in bytes.
func (m *DiskModel) ReadAhead() int64 { return cmp.Or(m.ReadAheadBytes, DefaultReadAheadBytes) }

// Emulated reports whether the disk has limits. m may be nil, for the real disk.
func (m *DiskModel) Emulated() bool { return m != nil && m.BytesPerSecond > 0 }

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
