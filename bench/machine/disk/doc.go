// Package disk provides a real file system on an emulated block device that has the limits of a
// cloud volume or a hard disk. It needs root and Linux 5.8 or later.
//
//	store → ext4 or XFS → loop device with direct I/O → one file served over FUSE → emulator
//
// The emulator is a child process. It keeps the data in its own memory, and delays each answer
// until the model says that the request is complete. The device has no volatile write cache, so the
// kernel sends no cache flushes, and a sync costs only its writes.
//
// Any process may be killed at any time. Three rules keep that from leaving a process blocked or a
// device behind:
//
//   - Only the emulator has the FUSE connection open. When it dies, all I/O to the disk fails.
//   - The emulator does not touch the disk while the connection is open. If it did, and were killed,
//     it would wait for its own answer forever.
//   - Everything that outlives the processes is found through one directory, which they keep locked.
//     Disk.Close removes it, or else the emulator when its parent dies, or else RemoveAbandoned.
package disk
