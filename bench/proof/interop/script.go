package interop

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
)

// A Release is a generation of RocketMQ.
type Release string

// The releases. What V4 can hold V5 can hold as well.
const (
	V4 Release = "v4"
	V5 Release = "v5"
)

// A Head is the first line of a script. Sizes are bytes.
type Head struct {
	Kind                  string `json:"kind"` // script
	Seed                  uint64 `json:"seed"`
	Operations            int    `json:"operations"`
	CommitLogFileBytes    int64  `json:"commitLogFileBytes"`
	ConsumeQueueFileBytes int64  `json:"consumeQueueFileBytes"`
	// ConsumeQueueExtFileBytes is that of the files of extensions; 0: queues have none.
	ConsumeQueueExtFileBytes int64 `json:"consumeQueueExtFileBytes"`
	IndexSlots               int   `json:"indexSlots"`
	IndexItems               int   `json:"indexItems"`
	// DelayLevels is the table of delays; empty: the usual one.
	DelayLevels string `json:"delayLevels,omitempty"`
}

// An Operation is one call of the store: a put of one message, a put of a batch, or the deletion
// of a topic. A deletion has no Result.
type Operation struct {
	Kind     string    `json:"kind"` // put, batch or delete
	Number   int       `json:"n"`
	Since    Release   `json:"since"`
	Messages []Message `json:"messages,omitempty"`
	Topic    string    `json:"topic,omitempty"` // to delete
}

// A Script is a head and its operations.
type Script struct {
	Head       Head
	Operations []Operation
}

// Write writes a script as JSON lines.
func (s *Script) Write(w io.Writer) error {
	out := bufio.NewWriter(w)
	e := json.NewEncoder(out)
	e.SetEscapeHTML(false)
	err := e.Encode(s.Head)
	for i := range s.Operations {
		err = errors.Join(err, e.Encode(&s.Operations[i]))
	}
	return errors.Join(err, out.Flush())
}

// ErrScript: the lines are no script.
var ErrScript = errors.New("not a script")

// Read reads what Write wrote. Errors wrap ErrScript and name the line.
func Read(r io.Reader) (*Script, error) {
	d := json.NewDecoder(r)
	d.DisallowUnknownFields()
	s := &Script{}
	if err := d.Decode(&s.Head); err != nil || s.Head.Kind != "script" {
		return nil, fmt.Errorf("%w: line 1: kind %q, want script; %v", ErrScript, s.Head.Kind, err)
	}
	for line := 2; ; line++ {
		var o Operation
		err := d.Decode(&o)
		if err == io.EOF {
			break
		}
		if err == nil {
			err = o.check()
		}
		if err != nil {
			return nil, fmt.Errorf("%w: line %d: %w", ErrScript, line, err)
		}
		s.Operations = append(s.Operations, o)
	}
	if len(s.Operations) != s.Head.Operations {
		return nil, fmt.Errorf("%w: %d operations, the head has %d", ErrScript, len(s.Operations), s.Head.Operations)
	}
	return s, nil
}

func (o *Operation) check() error {
	switch {
	case o.Kind != "put" && o.Kind != "batch" && o.Kind != "delete":
		return fmt.Errorf("kind %q, want put, batch or delete", o.Kind)
	case (o.Kind == "delete") != (o.Topic != ""):
		return fmt.Errorf("a %s with topic %q", o.Kind, o.Topic)
	case o.Since != V4 && o.Since != V5:
		return fmt.Errorf("since %q, want %s or %s", o.Since, V4, V5)
	case (len(o.Messages) == 0) != (o.Kind == "delete"), o.Kind == "put" && len(o.Messages) > 1:
		return fmt.Errorf("a %s of %d messages", o.Kind, len(o.Messages))
	}
	for _, m := range o.Messages {
		if m.BodyBytes < 0 {
			return fmt.Errorf("a body of %d bytes", m.BodyBytes)
		}
	}
	return nil
}

// For returns the operations that a release can store.
func (s *Script) For(r Release) []Operation {
	return slices.DeleteFunc(slices.Clone(s.Operations), func(o Operation) bool { return o.Since > r })
}
