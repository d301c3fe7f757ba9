package result

import (
	"cmp"
	"maps"
	"slices"
)

// Rejections counts failed puts by the reason that the store gave. A broker's reasons are its own
// words, such as TIMEOUT_CLEAN_QUEUE; bench/BROKER-BUSY.md explains them.
type Rejections map[string]int64

// Add counts n puts that were rejected for a reason. Once r has 16 reasons, any new reason is
// counted as "other".
func (r *Rejections) Add(reason string, n int64) {
	const maxReasons = 16
	if *r == nil {
		*r = Rejections{}
	}
	_, known := (*r)[reason]
	if !known && len(*r) >= maxReasons {
		reason = "other"
	}
	(*r)[reason] += n
}

// Merge adds all counts of other.
func (r *Rejections) Merge(other Rejections) {
	for _, reason := range other.Reasons() {
		r.Add(reason, other[reason])
	}
}

// Reasons returns the reasons, the most frequent first.
func (r Rejections) Reasons() []string {
	return slices.SortedFunc(maps.Keys(r), func(a, b string) int {
		return cmp.Or(cmp.Compare(r[b], r[a]), cmp.Compare(a, b))
	})
}
