package textfile

// EditDistance returns the number of insertions, deletions, replacements and swaps of adjacent
// bytes that turn a into b. If more than limit edits are needed, it returns some number above
// limit. The time grows exponentially with limit.
func EditDistance(a, b string, limit int) int {
	lengthDifference := max(len(a)-len(b), len(b)-len(a))
	if lengthDifference > limit {
		return limit + 1
	}
	for a != "" && b != "" && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	if a == "" || b == "" {
		return len(a) + len(b) // one edit for each byte of the other string
	}
	if limit == 0 { // the strings differ, but no edit is left
		return limit + 1
	}
	// The first bytes differ. Try each edit there, and count the edits that remain.
	afterDelete := EditDistance(a[1:], b, limit-1)
	afterInsert := EditDistance(a, b[1:], limit-1)
	afterReplace := EditDistance(a[1:], b[1:], limit-1)
	remainingEdits := min(afterDelete, afterInsert, afterReplace)
	canSwap := min(len(a), len(b)) > 1 && a[0] == b[1] && a[1] == b[0]
	if canSwap {
		remainingEdits = min(remainingEdits, EditDistance(a[2:], b[2:], limit-1))
	}
	return 1 + remainingEdits
}
