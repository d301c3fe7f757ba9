// Report reads results that loadgen left behind and shows them: as text, as a
// page, or in the formats of other tools.
//
//	report RESULT...                       the comparison as text
//	report html RESULT... -o FILE          one self-contained page
//	report export --format csv RESULT...   hgrm, csv, json or bench
//	report compare A B                     two results that were not run together
//	report gate BASE NEW --budget …        whether a change costs more than it may
//	report trend RESULT...                 where a study that is run again and again changed
//	report archive STUDY DIR               a copy small enough to be committed
//	report profile A [B]                   by function where profiled runs spend, or differ
//
// A RESULT is the directory of a study or of a run; profiles are of runs. The report goes
// to stdout, errors go to stderr. The exit code is 0, 2 for a wrong command line, or 1 if a
// result could not be read, or is damaged (the report is then of the others), or if none of
// the runs that were exported counts. Of gate it is 0 if every budget is kept, 1 only for a
// regression, 2 for a wrong command line, 3 if more blocks are needed, and 4 if the results
// cannot be compared or read.
package main

import (
	"fmt"
	"os"
)

func main() {
	err := run(os.Args[1:], os.Stdout, os.Stderr)
	if err != nil {
		fmt.Fprintln(os.Stderr, "report:", err)
	}
	os.Exit(exitCode(err))
}
