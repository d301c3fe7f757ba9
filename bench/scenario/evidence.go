package scenario

// evidence has, for each option whose default is a choice of this engine, the study under
// results that compared it with its alternatives, or why none did.
var evidence = map[string]string{
	"advise":              "results/reference-pages",
	"allocate":            "none is kept yet; loadgen study defaults compares it",
	"appendLock":          "results/reference-defaults",
	"clock":               "results/reference-defaults",
	"flushIntervalMs":     "results/reference-defaults",
	"indexHugePages":      "none is kept yet; loadgen study defaults compares it",
	"populate":            "none is kept yet; loadgen study defaults compares it",
	"populateWindowBytes": "results/reference-defaults",
	"prefetch":            "none is kept yet; loadgen study defaults compares it",
	"recoveryWorkers":     "none is kept yet; loadgen study defaults compares it",
	"syncPath":            "results/reference-defaults",
	"warmUp":              "results/reference-quick",
	"memoryLock":          "results/reference-quick",
	"coldRead":            "results/reference-cold-paths",
	"destroy":             "results/reference-destroy-strategies",
	"recoverCRC":          "results/reference-recovery",

	"cleanDelayMs":     "none: a full disk is cleaned at once",
	"damage":           "none: no message is given up unless the operator asks",
	"maxQueryMessages": "none: the caller's limit holds",
	"messageIndexSafe": "none: no key is lost in a crash",
	"recoverFrom":      "none: queues and index are complete after a crash",
}
