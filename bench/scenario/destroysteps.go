package scenario

import "commitlab/engine"

// stepOps maps each step of deleting a commit log file to the operation name under which it is
// timed. Which steps occur depends on the destroy option and on whether readers hold the file.
var stepOps = map[string]string{
	engine.StepWait:    "destroy.wait",
	engine.StepUnlink:  "destroy.unlink",
	engine.StepReplace: "destroy.replace",
	engine.StepUnmap:   "destroy.munmap",
	engine.StepClose:   "destroy.close",
	engine.StepRecycle: "destroy.recycle",
	engine.StepTotal:   "destroy.total",
}

// destroyOps lists the operation names of the deletion steps in the order in which they occur.
var destroyOps = []string{
	stepOps[engine.StepUnlink], stepOps[engine.StepRecycle], stepOps[engine.StepWait], stepOps[engine.StepReplace],
	stepOps[engine.StepUnmap], stepOps[engine.StepClose], stepOps[engine.StepTotal],
}
