package latencyfile

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var ycsbExport = export{"YCSB", "run it with -p measurementtype=raw, or with -p hdrhistogram.fileoutput=true",
	regexp.MustCompile(`\[OVERALL\]\W+RunTime|"metric" ?: "OVERALL"|\], (Operations|AverageLatency\(us\)),`)}

var (
	ycsbRaw = regexp.MustCompile(`(?i)latency raw data: op`)
	// ycsbOperation matches the comment with which YCSB names the operation of an interval log, which is in µs.
	ycsbOperation = regexp.MustCompile(`(?m)^#\[Logging for: (.+)\]`)
	// YCSB appends the name of any status but OK to the operation, and each binding can define its own.
	// Forks add operations, so after other names only a status that says so is a failure.
	ycsbFailure      = regexp.MustCompile(`^((?:Intended-)?(?:READ|UPDATE|INSERT|SCAN|DELETE))-.+$`)
	ycsbKnownFailure = regexp.MustCompile(`^(.+)-(\w*(FAILED|ERROR|TIMEOUT)|NOT_FOUND|NOT_IMPLEMENTED|UNEXPECTED_STATE|` +
		`BAD_REQUEST|FORBIDDEN|SERVICE_UNAVAILABLE)$`)
)

func isYCSBHeader(names []string) bool { return slices.ContainsFunc(names, ycsbRaw.MatchString) }

// cutFailure returns the name of a measurement without its status, and whether it had one.
func cutFailure(name string, ofYCSB bool) (operation string, failed bool) {
	if !strings.Contains(name, "-") {
		return name, false
	}
	var m []string
	if ofYCSB && !strings.Contains(name, "READ-MODIFY-WRITE") {
		m = ycsbFailure.FindStringSubmatch(name)
	}
	if m == nil {
		m = ycsbKnownFailure.FindStringSubmatch(name)
	}
	if m == nil {
		return name, false
	}
	return m[1], true
}

// ycsbRole returns the role of an operation. "Intended-READ" is the latency of READ from the time at
// which it was due.
func ycsbRole(operation string) Role {
	if strings.HasPrefix(operation, "Intended-") || isCleanup(operation) ||
		operation == "VERIFY" || operation == "READ-MODIFY-WRITE" {
		return Secondary
	}
	return Request
}

// isCleanup reports whether an operation only closes a client after the run.
func isCleanup(operation string) bool { return strings.TrimPrefix(operation, "Intended-") == "CLEANUP" }

// asYCSB sets the columns for YCSB's raw measurements.
func (t *table) asYCSB() bool {
	operation := slices.IndexFunc(t.header, ycsbRaw.MatchString)
	if operation < 0 {
		return false
	}
	t.latency, t.time = t.index("latency us"), t.index("timestamp ms")
	sections := map[string]bool{t.name(operation): true}
	t.isHeader = func(cells []string) (bool, error) {
		header := cellAt(cells, operation)
		if !strings.Contains(header, " ") || !ycsbRaw.MatchString(header) {
			return false, nil
		}
		if sections[header] {
			return true, errors.New("a second run starts here, because YCSB appends to a file that exists; " +
				"give each run its own measurement.raw.output_file")
		}
		sections[header] = true
		return true, nil
	}
	var unverified int64
	t.describe = func(cells []string) (request, error) {
		name := cellAt(cells, operation)
		// Standard output also has summaries, such as [READ], Max, 7. Only they show a failed verification.
		if status := cellAt(cells, 1); name == "[VERIFY]" && strings.HasPrefix(status, "Return=") && status != "Return=OK" {
			n, _ := strconv.ParseUint(cellAt(cells, 2), 10, 48)
			unverified += int64(n)
		}
		r := request{ignored: strings.HasPrefix(name, "[") || isCleanup(name) && name != t.options.Tag}
		r.metric, r.failed = cutFailure(name, true)
		r.role = ycsbRole(r.metric)
		return r, nil
	}
	t.atEnd = func() {
		if k := t.Kinds["VERIFY"]; k != nil {
			k.Served, k.Failed = max(k.Served-unverified, 0), k.Failed+unverified
			k.Role, k.Noun = Outcome, "verifications"
		}
		t.findUnknownStatuses()
	}
	return true
}

// findUnknownStatuses records a gap for each name that is that of another operation with a suffix.
func (t *table) findUnknownStatuses() {
	for _, name := range slices.Sorted(maps.Keys(t.Kinds)) {
		i := strings.LastIndexByte(name, '-')
		if i > 0 && t.Kinds[name].Role == Request && t.Kinds[name[:i]] != nil {
			t.Gaps = append(t.Gaps, fmt.Sprintf("%s may or may not be a failure of %s", name, name[:i]))
		}
	}
}
