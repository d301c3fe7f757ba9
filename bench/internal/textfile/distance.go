package textfile

// Distance returns the number of insertions, deletions, replacements and swaps of adjacent bytes
// that turn a into b. If more than limit edits are needed, it returns some number above limit.
// The time grows exponentially with limit.
func Distance(a, b string, limit int) int {
	if max(len(a)-len(b), len(b)-len(a)) > limit {
		return limit + 1
	}
	for a != "" && b != "" && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	if a == "" || b == "" {
		return len(a) + len(b)
	}
	if limit == 0 {
		return 1
	}
	deleted := Distance(a[1:], b, limit-1)
	inserted := Distance(a, b[1:], limit-1)
	replaced := Distance(a[1:], b[1:], limit-1)
	d := min(deleted, inserted, replaced)
	swapped := min(len(a), len(b)) > 1 && a[0] == b[1] && a[1] == b[0]
	if swapped {
		d = min(d, Distance(a[2:], b[2:], limit-1))
	}
	return 1 + d
}
