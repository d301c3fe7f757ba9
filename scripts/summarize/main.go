// Summarize prints the runs of a result in the form of runs.jsonl, for scripts/references.sh.
//
// Usage:
//
//	summarize [-histograms] RESULT
package main

import (
	"flag"
	"log"
	"os"

	"commitlab/bench/result"
)

func main() {
	log.SetFlags(0)
	histograms := flag.Bool("histograms", false, "keep the histograms, which make the output about ten times as large")
	flag.Parse()
	if flag.NArg() != 1 {
		log.Fatal("usage: summarize [-histograms] RESULT")
	}
	r, err := result.Read(flag.Arg(0))
	if err != nil {
		log.Fatal(err)
	}
	if !*histograms {
		for _, run := range r.Runs {
			run.DropLog()
		}
	}
	if err := result.WriteSummaries(os.Stdout, r.Runs); err != nil {
		log.Fatal(err)
	}
}
