package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

// retainer implements the scenarios retention and retention_sync. It appends like appender, while a
// background goroutine deletes the oldest part of the log whenever the log exceeds maxLogBytes.
type retainer struct {
	appender
	stop func() error // stops the goroutine and returns its error; idempotent
}

const (
	logParts  = 4 // matches the number of log files that commitlab's engine keeps
	trimEvery = 10 * time.Millisecond
)

// Setup creates the store and starts the goroutine that deletes old records.
func (r *retainer) Setup(ctx context.Context) error {
	if err := r.appender.Setup(ctx); err != nil {
		return err
	}
	t, ok := r.store.(trimmer)
	if !ok {
		return r.closeIf(fmt.Errorf("%s cannot delete old records", r.plan.library))
	}
	stop, stopped := make(chan struct{}), make(chan error, 1)
	go func() { stopped <- r.retain(t, stop) }()
	r.stop = sync.OnceValue(func() error {
		close(stop)
		return <-stopped
	})
	return nil
}

func (r *retainer) retain(t trimmer, stop <-chan struct{}) error {
	for tick := time.Tick(trimEvery); ; {
		select {
		case <-stop:
			return nil
		case <-tick:
		}
		from := r.deleted.Load() + 1
		to := from + (r.last.Load()-from)/logParts
		if r.held() <= r.plan.maxLogBytes || to == from {
			continue
		}
		if err := t.trim(from, to); err != nil {
			return fmt.Errorf("delete positions %d to %d: %w", from, to-1, err)
		}
		r.deleted.Store(to - 1)
		r.deletions.Add(1)
	}
}

// Verify stops deleting and compares the remaining messages with the workload.
func (r *retainer) Verify(ctx context.Context) error {
	if err := r.stop(); err != nil {
		return err
	}
	return r.appender.Verify(ctx)
}

// Close stops deleting and closes the store.
func (r *retainer) Close() error { return errors.Join(r.stop(), r.appender.Close()) }
