// Package disk provides a new file system on a block device with chosen settings. The device is
// either a part of the real disk, or emulates the limits of a cloud volume or a hard disk. It needs
// root and Linux 5.8 or later.
//
//	store → ext4 or XFS → loop device with direct I/O ┬→ a file on the real disk
//	                                                  └→ one file served over FUSE → emulator
//
// Each disk has a child process, the helper, which runs any emulator. The emulator keeps the data in
// its own memory, and delays each answer until the model says that the request is complete. Its
// device has no volatile write cache, so the kernel sends no cache flushes, and a sync costs only its
// writes.
//
// Any process may be killed at any time. Three rules keep that from leaving a process blocked or a
// device behind:
//
//   - Only the emulator has the FUSE connection open. When it dies, all I/O to the disk fails.
//   - The emulator does not touch the disk while the connection is open. If it did, and were killed,
//     it would wait for its own answer forever.
//   - Everything that outlives the processes is found through one directory, which they keep locked.
//     Disk.Close removes it, or else the helper when its parent dies, or else RemoveAbandoned.
package disk
