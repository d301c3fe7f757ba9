// Package target is the boundary between the generator and the stores that it drives. Every store
// runs in a child process and speaks the protocol of PROTOCOL.md over two pipes.
//
//	generator ── Process ══ requests ══► Serve ── Store
//	                     ◄══ replies and events ══
//
// [Frame] is the wire format, [Process] is the generator's end, and [Serve] is the store's end for
// stores written in Go. The subdirectories hold those stores. The adapters for RocketMQ are the
// packages rocketmq and remoting in bench/internal.
package target
