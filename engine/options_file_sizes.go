package engine

import (
	"cmp"
	"errors"
	"fmt"
	"math"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/handover"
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
	maxQueueDivisor = 32
	maxIndexDivisor = 1024
	// A new store expects at least its volume divided by this, however full the volume is today.
	leastRoomDivisor = 64
	// The current and the next log file each reserve 2 MiB at a time. On a volume below
	// tinyVolumeBytes, that could take the last blocks from the queues. Such a volume is therefore
	// divided into at least tinyVolumeFiles files.
	tinyVolumeBytes = 64 << 20
	tinyVolumeFiles = 32
)

// volumeOf measures the volume of the commit log in dir. The result is zero if that fails.
func (o Options) volumeOf(dir storedir.Layout) retention.Disk {
	if o.diskUsage != nil { // only tests set it
		return retention.VolumeOf(dir, o.diskUsage)
	}
	return retention.VolumeOf(dir, fsutil.Usage)
}

// defaultFileSizes gives a default to each file size that is zero. The retention options must be
// resolved.
//
// If MaxLogBytes or the volume is small, the log files are smaller than the standard 1 GiB. The
// queue and index files shrink by the same factor, up to a limit, because retention frees only
// whole files. For example, default log files of 128 MiB make the others 8 times smaller.
func (o *Options) defaultFileSizes(volume retention.Disk) {
	defaultLogBytes := o.defaultLogFileBytes(volume)
	o.CommitLogFileBytes = cmp.Or(o.CommitLogFileBytes, defaultLogBytes)
	// A small log file that the user has chosen does not shrink the other files.
	referenceBytes := max(defaultLogBytes, o.CommitLogFileBytes)
	timesSmaller := max(retention.StandardFileBytes/referenceBytes, 1)

	queueDivisor := min(timesSmaller, maxQueueDivisor)
	entries := standardQueueEntries / queueDivisor
	o.ConsumeQueueFileBytes = cmp.Or(o.ConsumeQueueFileBytes, entries*consumequeue.EntryBytes)
	o.ConsumeQueueExtFileBytes = cmp.Or(o.ConsumeQueueExtFileBytes, standardExtFileBytes/queueDivisor)

	// Keep the default ratio of items to slots, so that a later Open can derive both numbers from
	// the size of an index file.
	const itemsPerSlot = index.DefaultItems / index.DefaultSlots
	slots := index.DefaultSlots / int(min(timesSmaller, maxIndexDivisor))
	o.IndexSlots = cmp.Or(o.IndexSlots, slots)
	o.IndexItems = cmp.Or(o.IndexItems, slots*itemsPerSlot)
}

// defaultLogFileBytes returns the default size of a commit log file. It depends on the room for the
// log, which both MaxLogBytes and the volume's free space limit. A tiny volume gets even smaller
// files.
func (o *Options) defaultLogFileBytes(volume retention.Disk) int64 {
	room := cmp.Or(o.MaxLogBytes, math.MaxInt64) // 0 means no limit
	volumeKnown := volume.CapacityBytes > 0
	if volumeKnown {
		// However full the volume is today, expect to get a small share of it.
		leastRoom := volume.BytesAt(o.DiskWarningPercent) / leastRoomDivisor
		volumeRoom := max(volume.RoomBelow(o.DiskWarningPercent), leastRoom)
		room = min(room, volumeRoom)
	}
	recordBytes := cmp.Or(o.MaxBodyBytes, message.DefaultMaxBodyBytes) + recordOverheadBytes
	fileBytes := retention.DefaultFileBytes(room, recordBytes)
	if volumeKnown && volume.CapacityBytes < tinyVolumeBytes {
		largest := max(volume.CapacityBytes/tinyVolumeFiles, storedir.MinLogFileBytes)
		for fileBytes > largest {
			fileBytes /= 2
		}
	}
	return fileBytes
}

// checkLogFilesFit returns an ErrOption if the commit log files are too large for MaxLogBytes or
// for the volume. A MaxLogBytes of 0 (no limit) and a volume of 0 bytes (unknown) are not checked.
// The options must be resolved.
func (o Options) checkLogFilesFit(volume retention.Disk) error {
	r := &resolver{}
	needed := retention.MinLogFiles * o.CommitLogFileBytes
	if o.MaxLogBytes > 0 && o.MaxLogBytes < needed {
		expected := fmt.Sprintf("0, or at least two commit log files (%d)", needed)
		if largest := o.MaxLogBytes / retention.MinLogFiles; largest >= storedir.MinLogFileBytes {
			expected += fmt.Sprintf("; for this limit, commitLogFileBytes must be 0 or at most %d", largest)
		}
		r.reject("maxLogBytes", o.MaxLogBytes, expected)
	}
	if usable := volume.BytesAt(o.DiskWarningPercent); usable > 0 && usable < needed {
		r.reject("commitLogFileBytes", o.CommitLogFileBytes, fmt.Sprintf(
			"0, or at most %d, so that two files fit below diskWarningPercent (%d) on the volume of %d bytes",
			usable/retention.MinLogFiles, o.DiskWarningPercent, volume.CapacityBytes))
	}
	return errors.Join(r.errs...)
}

// adoptFileSizes reads the sizes of the existing files in dir and returns them. It also copies them
// to the size options that are zero. If there is no file of a kind yet, its remembered size applies.
func (o *Options) adoptFileSizes(dir storedir.Layout) (handover.Sizes, error) {
	removed, _, err := dir.ReadRebuildMarker() // the files that a killed repair may have removed
	if err != nil {
		return handover.Sizes{}, err
	}
	remembered := o.memory.to
	existing, err := handover.ReadSizes(dir, index.Layout{
		Slots: cmp.Or(o.IndexSlots, int(removed.IndexSlots), remembered.IndexSlots, index.DefaultSlots),
		Items: cmp.Or(o.IndexItems, int(removed.IndexItems), remembered.IndexItems, index.DefaultItems),
	})
	if err != nil {
		return existing, err
	}
	if !o.ConsumeQueueExt { // extension files will not be opened, so their size does not matter
		existing.ConsumeQueueExt = handover.Size{}
	}
	o.CommitLogFileBytes = cmp.Or(o.CommitLogFileBytes, existing.CommitLog.Value)
	o.ConsumeQueueFileBytes = cmp.Or(o.ConsumeQueueFileBytes, existing.ConsumeQueue.Value, removed.QueueFileBytes)
	o.ConsumeQueueExtFileBytes = cmp.Or(o.ConsumeQueueExtFileBytes, existing.ConsumeQueueExt.Value, removed.ExtFileBytes)
	o.IndexSlots = cmp.Or(o.IndexSlots, int(existing.IndexSlots.Value), int(removed.IndexSlots))
	o.IndexItems = cmp.Or(o.IndexItems, int(existing.IndexItems.Value), int(removed.IndexItems))
	if o.MaxLogBytes == 0 { // otherwise the defaults must suit that limit
		o.CommitLogFileBytes = cmp.Or(o.CommitLogFileBytes, remembered.CommitLogFileBytes)
		o.ConsumeQueueFileBytes = cmp.Or(o.ConsumeQueueFileBytes, remembered.ConsumeQueueFileBytes)
		o.ConsumeQueueExtFileBytes = cmp.Or(o.ConsumeQueueExtFileBytes, remembered.ConsumeQueueExtFileBytes)
		o.IndexSlots = cmp.Or(o.IndexSlots, remembered.IndexSlots)
		o.IndexItems = cmp.Or(o.IndexItems, remembered.IndexItems)
	}
	return existing, nil
}

// choosesFileSizes reports whether o sets the size of a file, or a limit from which the sizes follow.
func (o *Options) choosesFileSizes() bool {
	bytes := cmp.Or(o.MaxLogBytes, o.CommitLogFileBytes, o.ConsumeQueueFileBytes, o.ConsumeQueueExtFileBytes)
	return bytes != 0 || o.IndexSlots != 0 || o.IndexItems != 0
}

// rememberFileSizes notes the resolved sizes in o.memory. A tool could otherwise create the first file
// of a kind with a size that the service rejects.
func (o *Options) rememberFileSizes() {
	m := &o.memory.to
	m.CommitLogFileBytes = o.CommitLogFileBytes
	m.ConsumeQueueFileBytes, m.ConsumeQueueExtFileBytes = o.ConsumeQueueFileBytes, o.ConsumeQueueExtFileBytes
	m.IndexSlots, m.IndexItems = o.IndexSlots, o.IndexItems
}

// checkSizesMatch returns an ErrOption for each size that contradicts the existing files.
func (o Options) checkSizesMatch(sizes handover.Sizes) error {
	r := &resolver{}
	check := func(name string, configured int64, existing handover.Size) {
		hasFiles := existing.Value != 0
		if hasFiles && existing.Value != configured {
			const expected = "%d (to match the existing file %s), or 0 to detect the value from the existing files"
			r.reject(name, configured, fmt.Sprintf(expected, existing.Value, existing.Path))
		}
	}
	check("commitLogFileBytes", o.CommitLogFileBytes, sizes.CommitLog)
	check("consumeQueueFileBytes", o.ConsumeQueueFileBytes, sizes.ConsumeQueue)
	check("consumeQueueExtFileBytes", o.ConsumeQueueExtFileBytes, sizes.ConsumeQueueExt)
	check("indexSlots", int64(o.IndexSlots), sizes.IndexSlots)
	check("indexItems", int64(o.IndexItems), sizes.IndexItems)
	return errors.Join(r.errs...)
}
