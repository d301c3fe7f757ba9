package interop

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"commitlab/bench/textfile"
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
	Operations            int    `json:"operations"`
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
	Kind     string    `json:"kind"` // put, batch or delete
	Number   int       `json:"n"`
	Since    Release   `json:"since"`
	Messages []Message `json:"messages,omitempty"`
	Topic    string    `json:"topic,omitempty"` // the topic to delete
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
	err := e.Encode(s.Header)
	for i := range s.Operations {
		err = errors.Join(err, e.Encode(&s.Operations[i]))
	}
	return errors.Join(err, out.Flush())
}

var errInvalidScript = errors.New("invalid script")

// Read parses and validates a script in the format of Script.Write. An error identifies the invalid
// line.
func Read(r io.Reader) (*Script, error) {
	d := json.NewDecoder(textfile.NewReader(r))
	d.DisallowUnknownFields()
	s := &Script{}
	if err := d.Decode(&s.Header); err != nil || s.Header.Kind != "script" {
		return nil, fmt.Errorf("%w: line 1 must be a header with \"kind\":\"script\", got %q (error: %v)", errInvalidScript, s.Header.Kind, err)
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
			return nil, fmt.Errorf("%w: line %d: %w", errInvalidScript, line, err)
		}
		s.Operations = append(s.Operations, o)
	}
	if len(s.Operations) != s.Header.Operations {
		return nil, fmt.Errorf("%w: found %d operations, but the header declares %d", errInvalidScript, len(s.Operations), s.Header.Operations)
	}
	return s, nil
}

func (o *Operation) check() error {
	switch {
	case o.Kind != "put" && o.Kind != "batch" && o.Kind != "delete":
		return fmt.Errorf("unknown operation kind %q, want put, batch or delete", o.Kind)
	case (o.Kind == "delete") != (o.Topic != ""):
		return fmt.Errorf("%s operation has topic %q; the topic field is required for delete and not allowed otherwise", o.Kind, o.Topic)
	case o.Since != V4 && o.Since != V5:
		return fmt.Errorf("the \"since\" field (minimum RocketMQ release) is %q, want %s or %s", o.Since, V4, V5)
	case (len(o.Messages) == 0) != (o.Kind == "delete"), o.Kind == "put" && len(o.Messages) > 1:
		return fmt.Errorf("%s operation has %d messages; want 1 for put, at least 1 for batch and 0 for delete", o.Kind, len(o.Messages))
	}
	for _, m := range o.Messages {
		if m.BodyBytes < 0 {
			return fmt.Errorf("bodyBytes is %d, must not be negative", m.BodyBytes)
		}
	}
	return nil
}

// supportedBy returns the operations of the script that RocketMQ release r can run.
func (s *Script) supportedBy(r Release) []Operation {
	return slices.DeleteFunc(slices.Clone(s.Operations), func(o Operation) bool { return o.Since > r })
}
