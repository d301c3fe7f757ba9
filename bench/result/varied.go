package result

import (
	"cmp"
	"strings"
)

// A Value is one of several that a study gives to a field of its workload, or to a setting.
type Value struct {
	Field  string  `json:"field"`
	Text   string  `json:"text"`  // for a reader, such as "16 KiB"
	Number float64 `json:"value"` // in bytes, nanoseconds, or the field's own unit
}

// Unlimited is the Text of a memory limit of 0.
const Unlimited = "unlimited"

// String returns one word, such as "size=16KiB".
func (v Value) String() string {
	return v.Field + "=" + strings.NewReplacer(" ", "", ",", "", "/s", "").Replace(v.Text)
}

// Where returns words such as "with 16 KiB messages".
func (v Value) Where() string { return Where(v.Field, v.Text) }

var wherePhrases = map[string]string{
	"size":    "with … messages",
	"memory":  "with … of memory",
	"log":     "with … of log",
	"file":    "with files of …",
	"rate":    "at … appends/s",
	"lookups": "at … lookups/s",
}

// Where says under which values of a field something holds. values is a text such as "4 and 16".
func Where(field, values string) string {
	phrase := cmp.Or(wherePhrases[field], "with "+field+" at …")
	return strings.Replace(strings.Replace(phrase, "…", values, 1), Unlimited+" of ", Unlimited+" ", 1)
}

// Varied is the condition of the runs at one value of the workload's varied field.
type Varied struct {
	Value
	// Workload replaces that of the study. ConfigWorkloads replaces those of the configurations that
	// have their own, by name.
	Workload        Workload            `json:"workload"`
	ConfigWorkloads map[string]Workload `json:"config_workloads,omitempty"`
}

// A Variant is the place of a configuration on a curve over the values of one setting.
type Variant struct {
	Value
	Curve string `json:"curve"` // the name that it shares with the configurations at the other values
}
