package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"commitlab/bench/report"
	"commitlab/bench/target/enginestore"
	"commitlab/bench/workload/shape"
	"commitlab/engine/audit"
)

// workloadCommand implements "loadgen workload". It samples the messages in a broker's store and
// writes a workload file that describes the broker's traffic.
type workloadCommand struct {
	Dir       string `arg:"" name:"store-dir" help:"Store directory (storePathRootDir), which holds commitlog, consumequeue and config. The command only reads the store, so the broker can keep running."`
	CommitLog string `placeholder:"DIR" help:"Directory of the commit log (storePathCommitLog), if it is not in the store directory."`
	Output    string `short:"o" placeholder:"FILE" help:"Write the workload to this new file instead of standard output."`
}

// Run samples the store and prints the workload. With --output, it writes the workload to that file
// instead, and prints what to do next.
func (c *workloadCommand) Run(ctx context.Context, con console) error {
	logDir := cmp.Or(c.CommitLog, filepath.Join(c.Dir, "commitlog"))
	if err := c.check(logDir); err != nil {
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
	case c.Output == "":
		_, err = con.stdout.Write(text)
		return err
	}
	if err := os.WriteFile(c.Output, text, 0o666); err != nil {
		return err
	}
	nextCommand := loadgenCommand("run", "--config", "broker.conf", "--workload", c.Output, "--rate", "max")
	_, err = fmt.Fprintf(con.stdout, "Wrote %s. Check the message rate and the lines marked NOT MEASURED in that file.\nThen find the highest rate of your broker:\n  %s\n",
		c.Output, report.Quote(nextCommand))
	return err
}

// check validates the arguments. c.Dir must be a store directory. The output file, if one is given,
// must not exist yet and must be outside the store directory and the commit log directory, logDir.
func (c *workloadCommand) check(logDir string) error {
	// Check the permission first, or an unreadable store would be reported as not being a store.
	if _, err := os.ReadDir(c.Dir); errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w; run this command as the broker's user", err)
	}
	if err := audit.CheckStore(c.Dir); err != nil {
		// If possible, say what c.Dir is instead, and which command reads it.
		if wrongKind := enginestore.ExplainNotStore(c.Dir); wrongKind != nil {
			return wrongKind
		}
		return fmt.Errorf("%s is not a store directory; give the broker's storePathRootDir, by default ~/store", c.Dir)
	}
	if c.Output == "" {
		return nil
	}
	if isInside(c.Output, c.Dir) || isInside(c.Output, logDir) {
		return fmt.Errorf("--output %s is inside the store, which this command never changes; choose a file elsewhere",
			c.Output)
	}
	if _, err := os.Lstat(c.Output); err == nil {
		return fmt.Errorf("--output %s already exists and may hold your changes; remove it or choose another name",
			c.Output)
	}
	return nil
}

// isInside reports whether file is in dir or in a subdirectory of dir. The file need not exist. A
// directory that cannot be inspected counts as not containing it.
func isInside(file, dir string) bool {
	dirInfo, err := os.Stat(dir)
	if err != nil {
		return false
	}
	path, _ := filepath.Abs(file) // fails only without a working directory; nothing matches then
	// Resolve symbolic links if possible. Only the parent is resolved, as the file may be missing.
	if parent, err := filepath.EvalSymlinks(filepath.Dir(path)); err == nil {
		path = filepath.Join(parent, filepath.Base(path))
	}
	for path != filepath.Dir(path) { // each ancestor, up to the root
		path = filepath.Dir(path)
		if info, err := os.Stat(path); err == nil && os.SameFile(info, dirInfo) {
			return true
		}
	}
	return false
}
