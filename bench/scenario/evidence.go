package scenario

// evidence has, for each option whose default is a choice of this engine, the study under
// results that compared it with its alternatives, or why none did. "Not told" marks a study
// that found neither the default nor its alternative better.
var evidence = map[string]string{
	"advise":              "results/reference-pages",
	"allocate":            "results/reference-defaults",
	"appendLock":          "results/reference-put-path (not told)",
	"clock":               "results/reference-put-path",
	"flushIntervalMs":     "results/reference-defaults (not told)",
	"indexHugePages":      "results/reference-defaults",
	"populate":            "results/reference-defaults",
	"populateWindowBytes": "results/reference-wide",
	"prefetch":            "results/reference-ahead (not told)",
	"recoveryWorkers":     "results/reference-ahead (not told)",
	"syncPath":            "results/reference-defaults",
	"warmUp":              "results/reference-folklore-warm-up-io",
	"memoryLock":          "results/reference-folklore-mlock-starves",
	"coldRead":            "results/reference-cold-paths",
	"destroy":             "results/reference-destroy-strategies",
	"recoverCRC":          "results/reference-recovery",

	"cleanDelayMs":     "none: a full disk is cleaned at once",
	"damage":           "none: no message is given up unless the operator asks",
	"maxQueryMessages": "none: the caller's limit holds",
	"messageIndexSafe": "none: no key is lost in a crash",
	"recoverFrom":      "none: queues and index are complete after a crash",
}
