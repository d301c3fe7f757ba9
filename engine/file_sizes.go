package engine

import (
	"cmp"
	"errors"
	"fmt"
	"math"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

const (
	// standardQueueEntries is RocketMQ's number of entries in a consume queue file.
	standardQueueEntries = 300_000
	// standardExtFileBytes is RocketMQ's size of a consume queue extension file.
	standardExtFileBytes = 48 << 20
	// The default files of the queues and the index are at most this many times smaller than
	// RocketMQ's. Smaller ones would roll too often.
	maxQueueDivisor, maxIndexDivisor = 32, 1024
	// A new store expects to get at least this fraction of its volume, however full that is today.
	leastVolumeShare = 64
	// The current and the next log file each reserve 2 MiB at a time. On a volume below
	// tinyVolumeBytes, that could take the last blocks from the queues. Such a volume is therefore
	// divided into at least tinyVolumeFiles files.
	tinyVolumeBytes, tinyVolumeFiles = 64 << 20, 32
)

// fitFileSizes sets the file sizes that are zero to suit MaxLogBytes and the volume. The files of
// the queues and the index shrink with those of the log, because they too are deleted only as a
// whole. The retention options must be resolved.
func (o *Options) fitFileSizes(volume retention.Disk) {
	room := cmp.Or(o.MaxLogBytes, math.MaxInt64)
	if volume.Capacity > 0 {
		share := volume.BytesAt(o.DiskWarningPercent) / leastVolumeShare
		room = min(room, max(volume.RoomBelow(o.DiskWarningPercent), share))
	}
	recordBytes := cmp.Or(o.MaxBodyBytes, message.DefaultMaxBodyBytes) + recordOverheadBytes
	fitting := retention.DefaultFileBytes(room, recordBytes)
	if volume.Capacity > 0 && volume.Capacity < tinyVolumeBytes {
		for fitting > max(volume.Capacity/tinyVolumeFiles, storedir.LeastLogBytes) {
			fitting /= 2
		}
	}
	o.CommitLogFileBytes = cmp.Or(o.CommitLogFileBytes, fitting)

	divisor := max(retention.StandardFileBytes/max(fitting, o.CommitLogFileBytes), 1)
	queueDivisor, indexDivisor := min(divisor, maxQueueDivisor), int(min(divisor, maxIndexDivisor))
	o.ConsumeQueueFileBytes = cmp.Or(o.ConsumeQueueFileBytes, standardQueueEntries/queueDivisor*consumequeue.EntryBytes)
	o.ConsumeQueueExtFileBytes = cmp.Or(o.ConsumeQueueExtFileBytes, standardExtFileBytes/queueDivisor)
	// The ratio of items to slots stays exact, so that the size of a file reveals its layout.
	slots := index.DefaultSlots / indexDivisor
	o.IndexSlots = cmp.Or(o.IndexSlots, slots)
	o.IndexItems = cmp.Or(o.IndexItems, slots*(index.DefaultItems/index.DefaultSlots))
}

// checkFileSize returns an ErrOption if the commit log files are too large for MaxLogBytes or for
// the volume. The options must be resolved.
func (o Options) checkFileSize(volume retention.Disk) error {
	r := &resolver{}
	needed := retention.LeastFiles * o.CommitLogFileBytes
	if o.MaxLogBytes > 0 && o.MaxLogBytes < needed {
		expected := fmt.Sprintf("0, or at least two commit log files (%d)", needed)
		if largest := o.MaxLogBytes / retention.LeastFiles; largest >= storedir.LeastLogBytes {
			expected += fmt.Sprintf("; for this limit, commitLogFileBytes must be 0 or at most %d", largest)
		}
		r.reject("maxLogBytes", o.MaxLogBytes, expected)
	}
	if usable := volume.BytesAt(o.DiskWarningPercent); usable > 0 && usable < needed {
		r.reject("commitLogFileBytes", o.CommitLogFileBytes, fmt.Sprintf(
			"0, or at most %d, so that two files fit below diskWarningPercent (%d) on the volume of %d bytes",
			usable/retention.LeastFiles, o.DiskWarningPercent, volume.Capacity))
	}
	return errors.Join(r.errs...)
}
