package peer

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"commitlab/bench/workload"
)

// Config is a named configuration of a peer.
type Config struct {
	Name    string
	Doc     string // one line
	Options Options
}

// Options decide what a peer is and how its store is set. As a run's options
// they are in manifests and reports, where the key "peer" distinguishes them from
// those of this module's engine.
type Options struct {
	// Peer names the program.
	Peer string `json:"peer"`
	// Generation is the version line of RocketMQ, v4 or v5; other peers have none.
	Generation string `json:"generation,omitempty"`
	// JVM is the flags of the virtual machine, separated by spaces; empty without one.
	JVM string `json:"jvm,omitempty"`
	// Flush is async or sync, Dispatch is on or off; the scenario decides where
	// they are empty. With dispatch off the store's own dispatch thread is stopped.
	Flush    string `json:"flush"`
	Dispatch string `json:"dispatch"`
	// Store is the peer's own settings by their own names, as text. What is not
	// named is as the peer has it.
	Store map[string]string `json:"store,omitempty"`
}

// Label names the peer and its generation, if it has one.
func (o Options) Label() string { return strings.TrimSpace(o.Peer + " " + o.Generation) }

// Has reports whether options, as they stand in a manifest or a study, are those
// of a peer.
func Has(options json.RawMessage) bool {
	var o struct {
		Peer string `json:"peer"`
	}
	return json.Unmarshal(options, &o) == nil && o.Peer != ""
}

// Values of options.
const (
	RocketMQ = "rocketmq" // Options.Peer

	generation4 = "v4"
	generation5 = "v5"
	async       = "async"
	sync        = "sync"
	on          = "on"
	off         = "off"
)

// FindConfig returns the configuration of that name.
func FindConfig(name string) (Config, bool) {
	i := slices.IndexFunc(Configs, func(c Config) bool { return c.Name == name })
	if i < 0 {
		return Config{}, false
	}
	return Configs[i], true
}

// storeKey is how the peer's own settings are named.
var storeKey = regexp.MustCompile(`^[a-z][A-Za-z0-9]{2,63}$`)

// With returns the options with settings of the form key=value put over them.
// The keys are those of Options; any other is a setting of the peer's own, whose
// name only the peer can check. A key that ends in Size takes 1GiB for its bytes.
// All problems are joined.
func (c Config) With(settings ...string) (Options, error) {
	o := c.Options
	o.Store = make(map[string]string, len(c.Options.Store)+len(settings))
	for key, value := range c.Options.Store {
		o.Store[key] = value
	}
	var errs []error
	for _, setting := range settings {
		key, value, ok := strings.Cut(setting, "=")
		if !ok {
			errs = append(errs, fmt.Errorf("setting %q: want key=value", setting))
			continue
		}
		errs = append(errs, o.set(strings.TrimSpace(key), strings.TrimSpace(value)))
	}
	return o, errors.Join(errs...)
}

func (o *Options) set(key, value string) error {
	choose := func(field *string, from ...string) error {
		if !slices.Contains(from, value) {
			return fmt.Errorf("option %s: got %q, want %s", key, value, strings.Join(from, " or "))
		}
		*field = value
		return nil
	}
	if key == "generation" && o.Generation == "" || key == "jvm" && o.JVM == "" {
		return fmt.Errorf("option %s: peer %s has none", key, o.Peer)
	}
	switch key {
	case "generation":
		return choose(&o.Generation, generation4, generation5)
	case "flush":
		return choose(&o.Flush, async, sync)
	case "dispatch":
		return choose(&o.Dispatch, on, off)
	case "jvm":
		o.JVM = value
		return nil
	}
	if !storeKey.MatchString(key) {
		return fmt.Errorf("option %q: want generation, jvm, flush, dispatch or a setting of the peer's own store", key)
	}
	if strings.HasPrefix(key, "mappedFileSize") {
		n, err := workload.ParseBytes(value)
		if err != nil {
			return fmt.Errorf("option %s: %w", key, err)
		}
		value = fmt.Sprint(n)
	}
	o.Store[key] = value
	return nil
}
