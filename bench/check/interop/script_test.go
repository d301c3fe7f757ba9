package interop

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"commitlab/engine/message"
)

func TestScript_IsDeterministicAndRoundTrips(t *testing.T) {
	text := func(seed uint64) string {
		var b bytes.Buffer
		if err := Generate(Spec{Seed: seed}).Write(&b); err != nil {
			t.Fatal(err)
		}
		return b.String()
	}
	if first, again := text(1), text(1); first != again {
		t.Error("the same seed produced different scripts")
	}
	if text(1) == text(2) {
		t.Error("different seeds produced the same script")
	}
	script, err := Read(strings.NewReader(text(1)))
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(script, Generate(Spec{Seed: 1})) {
		t.Error("the script changed after being written and read back")
	}
}

// A script of the default length contains every kind of message, whatever the seed.
func TestGenerate_IncludesEveryKindOfMessage(t *testing.T) {
	kinds := map[string]func(o Operation, m Message) bool{
		"batch":          func(o Operation, m Message) bool { return o.Kind == "batch" },
		"prepared":       func(_ Operation, m Message) bool { return transactionOf(m) == message.TransactionPrepared },
		"commit":         func(_ Operation, m Message) bool { return transactionOf(m) == message.TransactionCommit },
		"rollback":       func(_ Operation, m Message) bool { return transactionOf(m) == message.TransactionRollback },
		"delayed":        func(_ Operation, m Message) bool { return m.value(message.PropertyDelay) != "" },
		"topic 127":      func(_ Operation, m Message) bool { return len(m.Topic) == 127 },
		"topic over 127": func(o Operation, m Message) bool { return len(m.Topic) > 127 && o.MinRelease == V5 },
		"big body":       func(_ Operation, m Message) bool { return m.BodyBytes > 8000 },
		"empty body":     func(_ Operation, m Message) bool { return m.BodyBytes == 0 },
		"several keys": func(_ Operation, m Message) bool {
			return strings.Contains(m.value(message.PropertyKeys), " ")
		},
		"empty tag": func(_ Operation, m Message) bool {
			return slices.Contains(m.Properties, [2]string{message.PropertyTags, ""})
		},
		"IPv6 born":  func(_ Operation, m Message) bool { return strings.Contains(hostText(m.BornHost), "20010db8") },
		"IPv6 store": func(_ Operation, m Message) bool { return strings.Contains(hostText(m.StoreHost), "20010db8") },
		"open ended": func(_ Operation, m Message) bool { return m.OmitLastSeparator },
		"compressed": func(_ Operation, m Message) bool { return m.SysFlag&message.FlagCompressed != 0 },
		"no wait":    func(_ Operation, m Message) bool { return m.value(message.PropertyWait) == "false" },
	}
	for seed := range uint64(5) {
		missing := make(map[string]bool)
		for name := range kinds {
			missing[name] = true
		}
		for _, o := range Generate(Spec{Seed: seed}).Operations {
			for _, m := range o.Messages {
				for name, is := range kinds {
					if is(o, m) {
						delete(missing, name)
					}
				}
			}
		}
		if len(missing) > 0 {
			t.Errorf("seed %d: the script has no message of these kinds: %v", seed, missing)
		}
	}
}

func transactionOf(m Message) message.Transaction { return message.TransactionOf(m.SysFlag) }

func (m *Message) value(name string) (value string) {
	for _, pair := range m.Properties {
		if pair[0] == name {
			value = pair[1]
		}
	}
	return value
}

func hostText(h Host) string { b, _ := h.MarshalText(); return string(b) }

// Every operation of a script is accepted, and its first message can be read back with the expected
// body.
func TestApply_StoresEveryOperation(t *testing.T) {
	for _, release := range []Release{V4, V5} {
		script := Generate(Spec{Seed: 3, Operations: 300})
		dir := t.TempDir()
		s := open(t, dir, script)
		operations := script.supportedBy(release)
		n := 0
		err := script.Apply(s, release, func(r Result) error {
			o := operations[n]
			n++
			view, err := s.At(r.Offset)
			if err != nil {
				return err
			}
			m := o.Messages[0]
			body := generateBody(m.BodyBytes, m.BodySeed)
			if r.OperationNumber != o.Number || r.Messages != len(o.Messages) || !bytes.Equal(view.Body, body) {
				return fmt.Errorf("operation %d: got result %+v and a body of %d bytes, want %d bytes",
					o.Number, r, len(view.Body), m.BodyBytes)
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		if n != len(operations) {
			t.Errorf("%s: %d results for %d operations", release, n, len(operations))
		}
		if files, _ := filepath.Glob(filepath.Join(dir, "commitlog", "*")); len(files) < 3 {
			t.Errorf("%s: the script fills %d commit log files, want at least 3", release, len(files))
		}
	}
}

func TestRead_RejectsInvalidScripts(t *testing.T) {
	good := `{"kind":"script","seed":1,"operations":1}` + "\n"
	for name, text := range map[string]string{
		"nothing":   "",
		"no head":   `{"kind":"put"}`,
		"host":      good + `{"kind":"put","n":0,"since":"v4","messages":[{"bornHost":"0a:1"}]}`,
		"truncated": good,
	} {
		if _, err := Read(strings.NewReader(text)); !errors.Is(err, errInvalidScript) {
			t.Errorf("%s: got error %v, want errInvalidScript", name, err)
		}
	}
}
