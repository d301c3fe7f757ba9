package latencyfile

import (
	"fmt"
	"regexp"
	"strings"
	"time"
)

// The reports of vegeta, including its table of percentiles, mix the failed requests with the others.
var vegetaExport = export{"vegeta", `convert the results of the attack with "vegeta encode --to csv"`,
	regexp.MustCompile(`"bytes_out":|\x08BytesOut|Requests +\[total, rate|^Value\(ms\)  +Percentile`)}

// vegetaRow matches "timestamp, status, latency, bytes out, bytes in, error", also as a spreadsheet saves it.
var vegetaRow = regexp.MustCompile(`^(\d([^;\d]?\d){18,19}|\d[.,]\d+[eE]\+18);\d{1,3}([.,]0)?(;[^;]*){3}`)

// asVegeta sets the columns for vegeta's CSV, which has no header.
func (t *table) asVegeta() bool {
	if !vegetaRow.MatchString(strings.Join(t.data[len(t.data)/2].cells, ";")) {
		return false
	}
	t.latency, t.declared, t.time = 2, time.Nanosecond, 0
	t.describe = func(cells []string) (request, error) {
		status := cellAt(cells, 1)
		if status == "" || status[0] < '0' || status[0] > '9' {
			return request{}, fmt.Errorf("got %.30q in the second column, want vegeta's status code", status)
		}
		return request{
			operation: requestName(cellAt(cells, 9), cellAt(cells, 10)), // which older versions do not write
			failed:    status < "200" || status >= "400" || cellAt(cells, 5) != "",
		}, nil
	}
	return true
}
