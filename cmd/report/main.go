// Report displays the results that loadgen has written.
//
//	report RESULT... [--html FILE]         print the short answer, and write the HTML report
//	report RESULT... --histogram           print the histogram of each latency
//	report RESULT... --format markdown     print the answer for a pull request
//	report RESULT... --svg DIR             save each chart as a file
//	report export --format csv RESULT...   export as csv, json, bench, svg or hgrm
//	report compare A B... [--html FILE]    compare results, or the latency files of other tools
//	report profile A [B]                   show a profile, or the difference of two
//
// A RESULT is the directory of a study. Several of them must be shards of the same study.
//
// The exit code is 0 on success and 2 for an invalid command line. It is 1 if an input cannot be
// read, or if there is nothing to compare. With --fail-if-worse, it is 3 for a regression, and 1 if
// a verdict is missing.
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
