package engine

import (
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/service"
)

type (
	Destruction = segment.Destruction
	DestroyStep = segment.DestroyStep
	StepReport  = service.StepReport
)

const (
	AdviseNormal      = segment.AdviseNormal
	AdviseRandom      = segment.AdviseRandom
	AdviseWillNeed    = segment.AdviseWillNeed
	ColdFault         = segment.ColdFault
	ColdPread         = segment.ColdPread
	DestroyBackground = segment.DestroyBackground
	DestroyBlocking   = segment.DestroyBlocking
	DestroyInline     = segment.DestroyInline
	DestroyRecycle    = segment.DestroyRecycle
	LockFile          = segment.LockFile
	LockNone          = segment.LockNone
	PopulateFile      = segment.PopulateFile
	PopulateNone      = segment.PopulateNone
	Sparse            = segment.Sparse
	StepClose         = segment.StepClose
	StepRecycle       = segment.StepRecycle
	StepReplace       = segment.StepReplace
	StepTotal         = segment.StepTotal
	StepUnlink        = segment.StepUnlink
	StepUnmap         = segment.StepUnmap
	StepWait          = segment.StepWait
	SyncFdatasync     = segment.SyncFdatasync
	SyncMsync         = segment.SyncMsync
	SyncPwrite        = segment.SyncPwrite
	WarmUpNone        = segment.WarmUpNone
	WarmUpTouch       = segment.WarmUpTouch
	ZeroFill          = segment.ZeroFill
)
