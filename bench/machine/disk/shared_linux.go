package disk

import (
	"fmt"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"commitlab/bench/result"
)

// shared is the memory that the emulator shares with its parent, so that neither has to wait for
// the other.
type shared struct {
	// The parent writes these before it starts the emulator.
	device               device
	capacityBytes        int64
	iops, bytesPerSecond float64
	latency, seek        time.Duration

	// The parent writes these at any time.
	throttled           atomic.Bool // whether the model applies
	parentRemovesDevice atomic.Bool

	// The emulator writes the fields of a result.DiskUsage.
	cpu, requests, bytes, occupied, modelled, late atomic.Int64
}

const sharedBytes = unsafe.Sizeof(shared{})

func mapShared(fd int) (*shared, error) {
	p, err := unix.MmapPtr(fd, 0, nil, sharedBytes, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return nil, fmt.Errorf("map the memory that the emulator shares with its parent: %w", err)
	}
	return (*shared)(p), nil
}

func (s *shared) unmap() error { return unix.MunmapPtr(unsafe.Pointer(s), sharedBytes) }

func (s *shared) setModel(m result.DiskModel) {
	s.iops = m.IOPS
	s.bytesPerSecond = m.BytesPerSecond
	s.latency = m.Latency
	s.seek = m.Seek
}

func (s *shared) model() result.DiskModel {
	return result.DiskModel{IOPS: s.iops, BytesPerSecond: s.bytesPerSecond, Latency: s.latency, Seek: s.seek}
}

// addUsage adds the usage of one request to the totals.
func (s *shared) addUsage(u result.DiskUsage) {
	s.requests.Add(u.Requests)
	s.bytes.Add(u.Bytes)
	s.occupied.Add(int64(u.Occupied))
	s.modelled.Add(int64(u.ModelledTime))
	s.late.Add(int64(u.ExtraDelay))
}

func (s *shared) usage() result.DiskUsage {
	return result.DiskUsage{
		CPU:          time.Duration(s.cpu.Load()),
		Requests:     s.requests.Load(),
		Bytes:        s.bytes.Load(),
		Occupied:     time.Duration(s.occupied.Load()),
		ModelledTime: time.Duration(s.modelled.Load()),
		ExtraDelay:   time.Duration(s.late.Load()),
	}
}
