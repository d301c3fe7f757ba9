package interop

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// A Release is a major version of RocketMQ.
type Release string

// The supported RocketMQ releases. V5 can store every message that V4 can.
const (
	V4 Release = "v4"
	V5 Release = "v5"
)

// A Header is the first line of a script and configures the store. Sizes are in bytes.
type Header struct {
	Kind                  string `json:"kind"` // always "script"
	Seed                  uint64 `json:"seed"`
	OperationCount        int    `json:"operations"`
	CommitLogFileBytes    int64  `json:"commitLogFileBytes"`
	ConsumeQueueFileBytes int64  `json:"consumeQueueFileBytes"`
	// ConsumeQueueExtFileBytes is the size of a consume queue extension file. Zero disables
	// extension files.
	ConsumeQueueExtFileBytes int64 `json:"consumeQueueExtFileBytes"`
	IndexSlots               int   `json:"indexSlots"`
	IndexItems               int   `json:"indexItems"`
	// DelayLevels lists the delays in the format of RocketMQ's messageDelayLevel. An empty string
	// selects the default levels.
	DelayLevels string `json:"delayLevels,omitempty"`
}

// An Operation is one call to the store in a test script: a put of one message, a put of a batch,
// or the deletion of a topic. Only puts print a result.
type Operation struct {
	Kind       string    `json:"kind"` // put, batch or delete
	Number     int       `json:"n"`
	MinRelease Release   `json:"since"`
	Messages   []Message `json:"messages,omitempty"`
	Topic      string    `json:"topic,omitempty"` // the topic to delete
}

// A Script is a store configuration and a list of operations to run on that store.
type Script struct {
	Header     Header
	Operations []Operation
}

// Write writes the script to w as JSON lines.
func (s *Script) Write(w io.Writer) error {
	out := bufio.NewWriter(w)
	e := json.NewEncoder(out)
	e.SetEscapeHTML(false)
	errs := []error{e.Encode(s.Header)}
	for i := range s.Operations {
		errs = append(errs, e.Encode(&s.Operations[i]))
	}
	errs = append(errs, out.Flush())
	return errors.Join(errs...)
}

var errInvalidScript = errors.New("invalid script")

// Read parses a script that Script.Write has written.
func Read(r io.Reader) (*Script, error) {
	d := json.NewDecoder(r)
	d.DisallowUnknownFields()
	s := &Script{}
	if err := d.Decode(&s.Header); err != nil || s.Header.Kind != "script" {
		return nil, fmt.Errorf("%w: line 1 must be a header with \"kind\":\"script\", got %q (error: %v)",
			errInvalidScript, s.Header.Kind, err)
	}
	for line := 2; ; line++ {
		var o Operation
		err := d.Decode(&o)
		if err == io.EOF {
			break
		}
		if err != nil {
			return nil, fmt.Errorf("%w: line %d: %w", errInvalidScript, line, err)
		}
		s.Operations = append(s.Operations, o)
	}
	if len(s.Operations) != s.Header.OperationCount {
		return nil, fmt.Errorf("%w: found %d operations, but the header declares %d",
			errInvalidScript, len(s.Operations), s.Header.OperationCount)
	}
	return s, nil
}

// supportedBy returns the operations of the script that RocketMQ release r can run.
func (s *Script) supportedBy(r Release) []Operation {
	var supported []Operation
	for _, op := range s.Operations {
		if op.MinRelease <= r { // the names of the releases sort by age
			supported = append(supported, op)
		}
	}
	return supported
}
