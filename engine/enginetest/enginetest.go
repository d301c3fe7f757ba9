// Package enginetest gives crash tests and format checks outside the engine access to its seams.
// It is not part of the stable API.
package enginetest

import (
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
)

type (
	Disk   = segment.Disk
	OSDisk = segment.OSDisk
	Layout = storedir.Layout
	Entry  = consumequeue.Entry
)

const EntryBytes = consumequeue.EntryBytes

var (
	DecodeEntry = consumequeue.DecodeEntry
	FileName    = segment.FileName
)
