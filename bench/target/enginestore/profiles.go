package enginestore

import (
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"commitlab/bench/explain/profile"
	"commitlab/bench/target"
)

// These environment variables ask the store's process for profiles, and the signal starts them.
const (
	profileDirVariable   = "COMMITLAB_PROFILE_DIR"
	profileKindsVariable = "COMMITLAB_PROFILE_KINDS"
	profileSignal        = syscall.SIGUSR1
)

// WithProfiles returns a copy of p that can record the given kinds of profiles. p must come from
// Program.
//
// Recording begins when the caller passes the store's process ID to startRecording. When the
// store's input ends, the store writes the profiles to dir, which must exist; see
// profile.Kind.Path.
func WithProfiles(p target.Program, dir string, kinds []profile.Kind) (_ target.Program, startRecording func(pid int)) {
	var names []string
	for _, k := range kinds {
		names = append(names, string(k))
	}
	p.Env = append(slices.Clip(p.Env), profileDirVariable+"="+dir, profileKindsVariable+"="+strings.Join(names, ","))
	return p, func(pid int) {
		_ = syscall.Kill(pid, profileSignal) // the generator notices if the store has exited
	}
}

// profileOnSignal starts a goroutine that waits for profileSignal and then records the profiles
// listed in the environment. The function finish ends the goroutine, and writes any recorded
// profiles.
func profileOnSignal() (finish func() error, err error) {
	kinds, err := profile.ParseKinds(os.Getenv(profileKindsVariable))
	if err != nil {
		return nil, err
	}
	start := make(chan os.Signal, 1)
	closing := make(chan struct{})
	done := make(chan error)
	signal.Notify(start, profileSignal)
	go func() {
		select {
		case <-closing:
			done <- nil
		case <-start:
			done <- profileUntil(closing, kinds)
		}
	}()
	return func() error {
		signal.Stop(start)
		close(closing)
		return <-done
	}, nil
}

// profileUntil records profiles until the channel is closed, and then writes them.
func profileUntil(closing <-chan struct{}, kinds []profile.Kind) error {
	write, err := profile.Start(os.Getenv(profileDirVariable), kinds)
	if err != nil {
		return err
	}
	<-closing
	return write()
}
