package profile

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// A collector starts one kind of profile. The function that it returns stops the profile and writes
// it to out.
type collector func(out io.Writer, w *window) (end func() error, err error)

var collectors = map[Kind]collector{
	CPU:   beginCPU,
	Wall:  beginWall,
	Heap:  beginHeap,
	Mutex: beginMutex,
	Block: beginBlock,
	Trace: beginTrace,
}

// window holds the label, kind and time range of one profile.
type window struct {
	label Label
	kind  Kind
	start time.Time // includes a monotonic clock reading
	end   time.Time
}

// session is a set of profiles that are being recorded.
type session struct {
	running []*running
}

// running is one profile that is being recorded, together with its output file.
type running struct {
	*window
	file *os.File
	stop func() error
}

// startSession starts recording the given kinds of profile into dir, which must exist. If it fails,
// it stops the profiles that it has started and removes their files.
func startSession(dir string, label Label, kinds []Kind) (*session, error) {
	s := &session{}
	// Starting in this order keeps the work of taking snapshots out of the sampled profiles.
	for _, kind := range allKinds {
		if !slices.Contains(kinds, kind) {
			continue
		}
		r, err := start(filepath.Join(dir, label.fileName(kind)), label, kind)
		if err != nil {
			return nil, errors.Join(fmt.Errorf("start %s profile: %w", kind, err), s.discard())
		}
		s.running = append(s.running, r)
	}
	return s, nil
}

func start(path string, label Label, kind Kind) (*running, error) {
	file, err := os.Create(path)
	if err != nil {
		return nil, err
	}
	r := &running{window: &window{label: label, kind: kind, start: time.Now()}, file: file}
	if r.stop, err = collectors[kind](file, r.window); err != nil {
		return nil, errors.Join(err, file.Close(), os.Remove(path))
	}
	return r, nil
}

// Stop stops the profiles in reverse order and writes their files. It returns the paths of the
// files that were written and the errors for the others. It must be called only once.
func (s *session) Stop() (paths []string, err error) {
	var problems []error
	for _, r := range slices.Backward(s.running) {
		r.window.end = time.Now()
		if err := errors.Join(r.stop(), r.file.Close()); err != nil {
			problems = append(problems, fmt.Errorf("write %s profile: %w", r.kind, err))
			continue
		}
		paths = append(paths, r.file.Name())
	}
	slices.Sort(paths)
	return paths, errors.Join(problems...)
}

// discard stops the profiles and removes their files.
func (s *session) discard() error {
	paths, err := s.Stop()
	for _, path := range paths {
		err = errors.Join(err, os.Remove(path))
	}
	return err
}

// Window returns a hook for measure.Plan.Window. The hook starts the given profiles when
// measurement begins and writes them to dir when it ends. The directory must exist.
func Window(dir string, label Label, kinds []Kind) func() (closed func() error, err error) {
	return func() (func() error, error) {
		s, err := startSession(dir, label, kinds)
		if err != nil {
			return nil, err
		}
		return func() error {
			_, err := s.Stop()
			return err
		}, nil
	}
}
