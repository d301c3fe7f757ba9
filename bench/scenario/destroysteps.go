package scenario

import "commitlab/engine"

// stepOps are the operations that the steps of destroying a commit log file are timed
// as, by step. The option destroy and readers that hold the file decide which occur.
var stepOps = map[string]string{
	engine.StepWait:    "destroy.wait",
	engine.StepUnlink:  "destroy.unlink",
	engine.StepReplace: "destroy.replace",
	engine.StepUnmap:   "destroy.munmap",
	engine.StepClose:   "destroy.close",
	engine.StepRecycle: "destroy.recycle",
	engine.StepTotal:   "destroy.total",
}

// destroyOps lists them in the order in which a file meets them.
var destroyOps = []string{
	stepOps[engine.StepUnlink], stepOps[engine.StepRecycle], stepOps[engine.StepWait], stepOps[engine.StepReplace],
	stepOps[engine.StepUnmap], stepOps[engine.StepClose], stepOps[engine.StepTotal],
}
