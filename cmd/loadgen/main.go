// Loadgen measures the store under a known load and compares configurations.
//
//	loadgen                      the study "quick": four quantities in about 60 s
//	loadgen study FILE|NAME      a study file, or a built-in study
//	loadgen study RESULT         goes on with a study that was interrupted
//	loadgen run --rate 200000    one scenario under one configuration
//	loadgen capacity --until …   the highest rate that keeps a latency below a bound
//	loadgen list                 scenarios, configurations, options, studies
//	loadgen doctor               what on this machine spoils results, and how to mend it
//	loadgen store stat DIR       sizes, offsets, times and lag of a store directory; also
//	                             query, verify, dump, delete-expired, delete-topic, repair
//	loadgen --listen :6060       the same as without arguments, to be watched at
//	                             http://127.0.0.1:6060/; also of study and run
//	loadgen torture DIR          kills a store again and again and checks what is left
//
// Stdout is the result, stderr is progress: a bar on a terminal, else a line at
// least every ten seconds; none with --quiet.
//
// Exit codes: 0 measured; 1 an operation, a verification or the program failed,
// or a store is damaged or has lost something; 2 the command line or the study
// file is wrong; 4 the load asked for could not be made, or nothing could be
// compared, or a search reached its time limit; 5 what a configuration needs is not
// on this machine (Java, Maven); 130 interrupted, by a signal, a closed terminal or a
// closed pipe: what was measured is kept, and the store is removed.
package main

import (
	"errors"
	"fmt"
	"os"
	"runtime"
)

func main() {
	runtime.MemProfileRate = 0 // until somebody wants a profile; see profile.SampleAllocations
	ctx, stdout, stderr := untilSignal()
	err := run(ctx, os.Args[1:], os.Stdin, stdout, stderr)
	if err != nil && !errors.Is(err, errNoReader) {
		fmt.Fprintln(os.Stderr, "loadgen:", err)
	}
	os.Exit(exitCode(err))
}
