package enginestore

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"

	"commitlab/bench/internal/configs"
	"commitlab/bench/result"
	"commitlab/engine"
	"commitlab/engine/message"
)

// MemoryLock is the name under which a store reports that it could not lock its files.
const MemoryLock = engine.TechniqueMemoryLock

// RequestedTechniques returns the engine techniques, such as huge pages, that a configuration or an
// override selects explicitly. It returns nil if config or an override is invalid.
func RequestedTechniques(config string, overrides map[string]string) []string {
	p, err := Program("", config, overrides) // no executable, because only the settings are needed
	if err != nil {
		return nil
	}
	return techniquesIn(p.Settings)
}

// techniquesIn returns the techniques that settings select, without those of the defaults.
func techniquesIn(settings map[string]string) (techniques []string) {
	addIf := func(asked bool, technique string) {
		if asked {
			techniques = append(techniques, technique)
		}
	}
	addIf(settings["memoryLock"] == "on", MemoryLock)
	addIf(settings["advise"] == string(engine.AdviseHugePage), engine.TechniqueHugePages)
	addIf(settings["populate"] == string(engine.PopulateWindow), engine.TechniquePrefaulting)
	addIf(settings["allocate"] == string(engine.AllocateFallocate), engine.TechniqueReservedBlocks)
	addIf(settings["coldRead"] == string(engine.ColdDirect), engine.TechniqueDirectIO)
	return techniques
}

// Probe tests whether the file system can reserve disk blocks for a file.
// It returns the missing features, each with a reason and a remedy. It writes a small store in the
// empty directory dir, which the caller must remove.
func Probe(dir string) (missing []result.Shortfall, err error) {
	return probe(dir, engine.Options{CommitLogFileBytes: 8 << 20})
}

// probeHugePages tests whether a store with the options o gets huge pages in dir, if it asks for them
// but would not find out itself. The engine checks only the pages that it faults in ahead of the
// writer, so the test warms up a small store, which it then removes.
func probeHugePages(dir string, o engine.Options) (missing []result.Shortfall, err error) {
	const hugePageBytes = 2 << 20
	if o.Advise != engine.AdviseHugePage || o.Populate != engine.PopulateNone || o.WarmUp || o.MemoryLock {
		return nil, nil
	}
	if o.CommitLogFileBytes < hugePageBytes {
		return []result.Shortfall{{
			Feature: engine.TechniqueHugePages,
			Reason:  "the log files are smaller than one",
			Remedy:  "raise --file-size",
		}}, nil
	}
	dir = filepath.Join(dir, "probe")
	missing, err = probe(dir, engine.Options{
		CommitLogFileBytes: 2 * hugePageBytes,
		Allocate:           engine.AllocateSparse,
		Populate:           engine.PopulateNone,
		Advise:             engine.AdviseHugePage,
		WarmUp:             true,
	})
	return missing, errors.Join(err, os.RemoveAll(dir))
}

// probe puts a message into a new store in dir, and returns the techniques that were not in effect.
func probe(dir string, o engine.Options) (missing []result.Shortfall, err error) {
	o.DisableIndex, o.Logger = true, slog.New(slog.DiscardHandler)
	store, err := engine.Open(dir, configs.IgnoreDiskUsage(o))
	if err != nil {
		return nil, err
	}
	// The store tries them when it creates its first log file, and a put waits for that.
	// The result is returned even if the put fails.
	_, putErr := store.Put(&message.Message{Topic: "probe", Body: []byte{0}})
	for _, t := range store.Techniques() {
		if !t.InEffect {
			missing = append(missing, result.Shortfall{Feature: t.Name, Reason: t.Reason, Remedy: t.Remedy})
		}
	}
	return missing, errors.Join(putErr, store.Close())
}
