package scenario

// evidence has, for each option whose default is a choice of this engine, the study under
// results that compared it with its alternatives, or why none did. "Not told" marks a study
// that found neither the default nor its alternative better.
var evidence = map[string]string{
	"advise":              "results/DECISIONS.md, study pages",
	"allocate":            "results/DECISIONS.md, study defaults",
	"appendLock":          "results/DECISIONS.md, study put-path (not told)",
	"clock":               "results/DECISIONS.md, study put-path",
	"flushIntervalMs":     "results/DECISIONS.md, study defaults (not told)",
	"indexHugePages":      "results/DECISIONS.md, study defaults",
	"populate":            "results/DECISIONS.md, study defaults",
	"populateWindowBytes": "results/DECISIONS.md, study wide",
	"prefetch":            "results/DECISIONS.md, study ahead (not told)",
	"recoveryWorkers":     "results/DECISIONS.md, study ahead (not told)",
	"syncPath":            "results/DECISIONS.md, study defaults",
	"warmUp":              "results/reference-folklore-warm-up-io",
	"memoryLock":          "results/reference-folklore-mlock-starves",
	"coldRead":            "results/DECISIONS.md, study cold-paths",
	"destroy":             "results/DECISIONS.md, study destroy-strategies",
	"recoverCRC":          "results/DECISIONS.md, study recovery",

	"cleanDelayMs":     "none: a full disk is cleaned at once",
	"damage":           "none: no message is given up unless the operator asks",
	"maxQueryMessages": "none: the caller's limit holds",
	"messageIndexSafe": "none: no key is lost in a crash",
	"recoverFrom":      "none: queues and index are complete after a crash",
}
