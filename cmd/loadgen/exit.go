package main

import (
	"context"
	"errors"

	"commitlab/bench/compare"
	"commitlab/bench/explain"
	"commitlab/bench/study"
	"commitlab/bench/target"
	"commitlab/cmd/internal/commandline"
)

// These are the exit codes of loadgen. The package comment explains them.
const (
	exitOK          = 0
	exitFailed      = 1
	exitUsage       = 2
	exitUnavailable = 5
	exitInterrupted = 130
)

// codedError is an error that specifies the exit code of the process.
type codedError struct {
	code int
	error
}

func (e codedError) Unwrap() error { return e.error }

var errInterrupted = codedError{exitInterrupted, errors.New("interrupted")}

// usageError marks err as a mistake in the command line or the input, which has the exit code 2.
func usageError(err error) error { return codedError{exitUsage, err} }

// exitCode returns the process exit code for an error from a subcommand.
func exitCode(err error) int {
	var coded codedError
	switch {
	case err == nil:
		return exitOK
	case errors.As(err, &coded):
		return coded.code
	case errors.Is(err, context.Canceled), errors.Is(err, errPipeClosed):
		return exitInterrupted
	case errors.Is(err, compare.ErrWorse):
		return commandline.ExitWorse
	case errors.As(err, new(study.InputError)), errors.Is(err, explain.ErrNoProcess):
		return exitUsage
	case errors.Is(err, target.ErrUnavailable), errors.Is(err, study.ErrNoDisk), errors.Is(err, explain.ErrUnavailable):
		return exitUnavailable
	default:
		return exitFailed
	}
}
