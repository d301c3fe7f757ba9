// Package logio reads and writes the commit log of an open store, for the public API and for the
// delivery of delayed messages.
//
// Package commitlog knows only records and offsets. A [Writer] adds the waits of a put: for
// back-pressure, for disk space and for the flush. A [Reader] checks a record against its queue
// entry, and distinguishes a deleted message from a corrupt one and from a store that is closing.
package logio
