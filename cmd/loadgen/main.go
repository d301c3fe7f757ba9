// Loadgen measures the message store under a controlled load and compares configurations.
//
// Measuring:
//
//	loadgen                      run the built-in study "quick"
//	loadgen --disk gp3           the same on an emulated cloud volume
//	loadgen study FILE|NAME      run a study file or a built-in study
//	loadgen study ... --resume   continue the study that the same command line started
//	loadgen run --config NAME    find the highest rate of one configuration
//	loadgen run --target ADDR    the same for a RocketMQ broker that is already running
//	loadgen explain [STUDY]      name the causes of the stalls in a study, or in that of a result
//	loadgen explain --pid PID    the same for a process that is already running
//	loadgen list                 list studies, workloads, configurations, disks and pressure
//	loadgen doctor               check the machine for conditions that distort measurements
//	loadgen doctor broker.conf   show the lines that do not work as written, and the settings in use
//	loadgen workload DIR         write a workload file with the shape of a store's traffic
//
// Store directories:
//
//	loadgen store stat DIR       inspect a store directory; the other store commands are
//	                             query, verify, dump and repair
//
// Results go to standard output and progress to standard error. Progress is a bar on a terminal,
// and otherwise a line at least every ten seconds. The --quiet flag turns it off.
//
// The exit codes are:
//
//	0    success
//	1    a store crashed, is corrupt or has lost data, or another error occurred; a store
//	     that is killed for memory or hangs under load has only missed the objective,
//	     except with --target
//	2    the command line, the study file or the workload is invalid, or the workload
//	     does not fit this machine
//	3    --fail-if-worse found a regression
//	5    software that a configuration needs (Java, Maven) is not installed, a disk
//	     cannot be created, a running broker cannot be reached, explain is not allowed to
//	     trace, or the system is not Linux
//	130  interrupted by a signal, a closed terminal or a closed pipe; the measurements
//	     so far are kept and the temporary store is removed; explain --pid without a
//	     duration ends this way with 0
package main

import (
	"errors"
	"fmt"
	"os"
	"runtime"
)

func main() {
	runtime.MemProfileRate = 0 // off, because its table of sampled stacks can grow for hours
	ctx, stdout, stderr := handleSignals()
	err := run(ctx, os.Args[1:], os.Stdin, stdout, stderr)
	if err != nil && !errors.Is(err, errPipeClosed) {
		fmt.Fprintln(os.Stderr, "loadgen:", err)
	}
	os.Exit(exitCode(err))
}
