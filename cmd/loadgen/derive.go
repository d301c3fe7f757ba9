package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"commitlab/bench/workload/shape"
	"commitlab/engine/audit"
)

// workloadCommand implements "loadgen workload". It samples the messages in a broker's store and
// prints a workload file that describes the broker's traffic.
type workloadCommand struct {
	Dir       string `arg:"" name:"store-dir" help:"Store directory (storePathRootDir), which holds commitlog, consumequeue and config. The command only reads the store, so the broker can keep running."`
	CommitLog string `placeholder:"DIR" help:"Directory of the commit log (storePathCommitLog), if it is not in the store directory."`
}

// Run samples the store and prints the workload.
func (c *workloadCommand) Run(ctx context.Context, con console) error {
	logDir := cmp.Or(c.CommitLog, filepath.Join(c.Dir, "commitlog"))
	if err := c.checkStore(); err != nil {
		return usageError(err)
	}
	fmt.Fprintln(con.stderr, "Sampling the store, which takes less than a minute.")
	text, err := shape.Derive(ctx, c.Dir, logDir)
	switch {
	case errors.Is(err, shape.ErrNoTraffic):
		return usageError(err)
	case errors.Is(err, fs.ErrPermission):
		return usageError(fmt.Errorf("%w; run this command as the broker's user", err))
	case err != nil:
		return err
	}
	_, err = con.stdout.Write(text)
	return err
}

// checkStore returns an error unless c.Dir is a store directory that this user can read.
func (c *workloadCommand) checkStore() error {
	// Check the permission first, or an unreadable store would be reported as not being a store.
	if _, err := os.ReadDir(c.Dir); errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w; run this command as the broker's user", err)
	}
	if err := audit.CheckStore(c.Dir); err != nil {
		return fmt.Errorf("%s is not a store directory; give the broker's storePathRootDir, by default ~/store", c.Dir)
	}
	return nil
}
