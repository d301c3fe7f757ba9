package enginestore

import (
	"errors"
	"log/slog"

	"commitlab/bench/result"
	"commitlab/engine"
	"commitlab/engine/message"
)

// MemoryLock is the name under which a store reports that it could not lock its files.
const MemoryLock = engine.TechniqueMemoryLock

// Needs returns the techniques that define a built-in configuration with the settings in set:
// mlock, and whatever the settings turn on. The defaults that make up tuned are not among them. It
// returns nil if the arguments are not valid for Program.
func Needs(config string, set map[string]string) (techniques []string) {
	p, err := Program("", config, set)
	if err != nil {
		return nil
	}
	add := func(asked bool, technique string) {
		if asked {
			techniques = append(techniques, technique)
		}
	}
	add(p.Settings["memoryLock"] == "on", MemoryLock)
	add(set["advise"] == string(engine.AdviseHugePage), engine.TechniqueHugePages)
	add(set["populate"] == string(engine.PopulateWindow), engine.TechniquePrefaulting)
	add(set["allocate"] == string(engine.AllocateFallocate), engine.TechniqueReservedBlocks)
	add(set["coldRead"] == string(engine.ColdDirect), engine.TechniqueDirectIO)
	return techniques
}

// Probe writes a small store in the empty directory dir, which the caller must remove. It returns
// which of huge pages and reserved blocks the file system does not provide.
func Probe(dir string) (missing []result.Shortfall, err error) {
	store, err := engine.Open(dir, engine.Options{
		CommitLogFileBytes: 8 << 20,
		WarmUp:             true,
		DisableDispatch:    true,
		Logger:             slog.New(slog.DiscardHandler),
	})
	if err != nil {
		return nil, err
	}
	_, err = store.Put(&message.Message{Topic: "probe", Body: []byte{0}}) // waits for the first file
	for _, t := range store.Techniques() {
		if !t.InEffect {
			missing = append(missing, result.Shortfall{What: t.Name, Reason: t.Reason, Remedy: t.Remedy})
		}
	}
	return missing, errors.Join(err, store.Close())
}
