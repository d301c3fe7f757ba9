package main

import (
	"fmt"
	"os"
	"strconv"
	"strings"

	"commitlab/bench/result"
)

// parseShard parses the --shard flag, which splits a study across machines. The value 2/3 selects
// the second of three parts. With auto/3, the task index of a Kubernetes indexed Job or a Slurm job
// array selects the part.
func parseShard(text string) (result.Shard, error) {
	number, of, _ := strings.Cut(text, "/")
	s := result.Shard{}
	var err error
	if s.Of, err = strconv.Atoi(of); err == nil {
		if number == "auto" {
			s.Number, err = taskNumber()
		} else {
			s.Number, err = strconv.Atoi(number)
		}
	}
	if err != nil || s.Number < 1 || s.Number > s.Of {
		return s, fmt.Errorf("invalid --shard %s (part number %d): use I/N to run part I of N, such as 2/3, or auto/N inside a Kubernetes indexed Job or a Slurm job array", text, s.Number)
	}
	return s, nil
}

// taskNumber returns the index of this Kubernetes or Slurm task, starting at 1.
func taskNumber() (int, error) {
	if index, ok := os.LookupEnv("JOB_COMPLETION_INDEX"); ok {
		n, err := strconv.Atoi(index)
		return n + 1, err
	}
	id, err := strconv.Atoi(os.Getenv("SLURM_ARRAY_TASK_ID"))
	first, firstErr := strconv.Atoi(os.Getenv("SLURM_ARRAY_TASK_MIN"))
	if firstErr != nil {
		first = 1
	}
	return id - first + 1, err
}
