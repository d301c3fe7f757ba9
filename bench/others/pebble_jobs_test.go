package others

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"

	"commitlab/bench/benchtest"
)

var pebbleStore = benchtest.Store{
	Name: "pebble",
	Open: func(dir string, load benchtest.Load) (benchtest.Log, error) {
		l, err := openPebbleFor(dir, false, load.LogBytes())
		return &pebbleJobs{l, load, benchtest.Body(load.BodyBytes)}, err
	},
	// It has neither queues nor a second index, so a load with more queues or no keys would repeat another one.
	Supports: func(_ benchtest.Step, load benchtest.Load) bool {
		return load.Queues <= benchtest.UsualQueues && !load.NoKeys
	},
}

// A pebbleJobs does the steps of the jobs on Pebble. A message's number is its position.
type pebbleJobs struct {
	*pebbleLog
	messages benchtest.Load
	body     []byte
}

func (p *pebbleJobs) Do(step benchtest.Step) error {
	n, batch := p.messages.Messages, p.messages.Batch
	switch step {
	case benchtest.Write:
		return writeAll(p, n, batch, p.body)
	case benchtest.Rewind:
		// Otherwise compactions would run during the reads, and lookups in a large log would miss the cache.
		return errors.Join(p.compact(n), p.replay(0, n))
	case benchtest.Replay:
		return p.replay(0, n)
	case benchtest.Find:
		return p.find()
	case benchtest.Resume:
		return errors.Join(p.replay(n-1, 1), p.appendBatch(n, batch, p.body))
	}
	return fmt.Errorf("step %s: %w", step, errors.ErrUnsupported)
}

func (p *pebbleJobs) replay(position, n int) error {
	intact := 0
	err := p.scan(position, n, func(body []byte) {
		if bytes.Equal(body, p.body) {
			intact++
		}
	})
	if err == nil && intact != n {
		return fmt.Errorf("read %d intact messages from position %d, want %d", intact, position, n)
	}
	return err
}

func (p *pebbleJobs) find() error {
	for range benchtest.Finds {
		if err := p.lookup(rand.N(p.messages.Messages)); err != nil {
			return err
		}
	}
	return nil
}
