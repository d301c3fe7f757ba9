// Package fsutil provides the file system operations that the store needs beyond package os: block
// allocation, hole punching, crash-safe creation and replacement of files, pinned directories, an
// exclusive directory lock, and queries of disk usage and of the limits of the process.
//
// To create a file that survives a power failure, make these calls in order:
//
//	CreateNew, Fallocate            create an unnamed file and allocate its blocks
//	(*os.File).Sync                 makes its length and blocks durable
//	Publish                         links the complete file into its directory
//	SyncDir                         makes the name durable
//
// Remove and ReplaceFile call SyncDir themselves.
//
// All functions are safe for concurrent use. The only state in the package is that of [Pin] and
// [ObserveSyncs]. Errors wrap the errno, and also errors.ErrUnsupported if the file system or the
// operating system does not support the operation.
package fsutil
