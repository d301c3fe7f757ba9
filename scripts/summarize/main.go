// Summarize prints the runs of a result in the form of runs.jsonl, for scripts/references.sh.
//
// Usage:
//
//	summarize RESULT
package main

import (
	"log"
	"os"

	"commitlab/bench/result"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: summarize RESULT")
	}
	r, err := result.Read(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	if err := result.WriteSummaries(os.Stdout, r.Runs); err != nil {
		log.Fatal(err)
	}
}
