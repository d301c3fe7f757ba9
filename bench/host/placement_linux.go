package host

import (
	"errors"
	"fmt"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// allowedCPUs returns the CPUs that this process may run on.
func allowedCPUs() (all CPUs) {
	var set unix.CPUSet
	if unix.SchedGetaffinity(os.Getpid(), &set) != nil {
		return nil
	}
	for cpu := range maxCPUs {
		if set.IsSet(cpu) {
			all = append(all, cpu)
		}
	}
	return all
}

// bind pins a thread to the CPUs in c. Thread 0 is the calling thread.
func (c CPUs) bind(thread int) error {
	var set unix.CPUSet
	for _, cpu := range c {
		set.Set(cpu)
	}
	if err := unix.SchedSetaffinity(thread, &set); err != nil {
		return fmt.Errorf("%w: cannot restrict thread %d to CPUs %s: %w", errPlacement, thread, c, err)
	}
	return nil
}

// BindProcess pins all threads of this process to the CPUs in c. New threads inherit the setting.
func (c CPUs) BindProcess() error {
	for range 3 { // repeat, because new threads may start during a pass
		threads, err := os.ReadDir("/proc/self/task")
		if err != nil {
			return fmt.Errorf("%w: %w", errPlacement, err)
		}
		for _, t := range threads {
			id, err := strconv.Atoi(t.Name())
			if err == nil {
				err = c.bind(id)
			}
			if err != nil && !errors.Is(err, unix.ESRCH) { // ESRCH: the thread has exited
				return err
			}
		}
	}
	return nil
}
