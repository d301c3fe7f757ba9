package main

import (
	"errors"
	"os"
	"os/exec"
	"strconv"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"commitlab/bench/host"
)

func TestMain(m *testing.M) { testscript.Main(m, map[string]func(){"report": main}) }

func TestScripts(t *testing.T) {
	testscript.Run(t, testscript.Params{Dir: "testdata/script", Cmds: map[string]func(*testscript.TestScript, bool, []string){
		"result": func(ts *testscript.TestScript, _ bool, args []string) {
			ns, err := strconv.ParseFloat(args[1], 64)
			ts.Check(err)
			var took []int64
			for _, percent := range args[3:] {
				p, err := strconv.ParseFloat(percent, 64)
				ts.Check(err)
				took = append(took, int64(ns*(1+p/100)))
			}
			dir, err := writeStudy(ts.MkAbs("written"), host.Facts{OS: "linux", Kernel: args[2]}, took...)
			ts.Check(err)
			ts.Check(os.Rename(dir, ts.MkAbs(args[0])))
		},
		// The script command "exits CODE ARGS..." runs report and checks its exit code.
		"exits": func(ts *testscript.TestScript, _ bool, args []string) {
			err := ts.Exec("report", args[1:]...)
			var exit *exec.ExitError
			if !errors.As(err, &exit) || strconv.Itoa(exit.ExitCode()) != args[0] {
				ts.Fatalf("report %v: %v, want exit code %s", args[1:], err, args[0])
			}
		},
	}})
}
