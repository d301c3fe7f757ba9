package peer

var (
	chronicleProgram         = chronicle("chronicle", "plain", "Chronicle Queue on the JVM, with default settings")
	chroniclePretouchProgram = chronicle("chronicle-pretouch", "pretouch", "Chronicle Queue with its pretoucher, a thread that touches pages ahead of the writer every 100 ms")
)

// chronicle returns the peer for one variant of Chronicle Queue. It uses the same JVM flags as
// RocketMQ and disables Chronicle's resource tracing, which is a debugging aid.
func chronicle(name, variant, doc string) program {
	return program{
		name:      name,
		command:   []string{"bench/peer/chronicle/run.sh", variant},
		scenarios: []string{"append", "get"},
		durability: func(Options) string {
			return "memory-mapped and never synced: a power failure loses data that the kernel has not written back"
		},
		configs: []Config{{Name: name, Doc: doc, Options: Options{JVM: jvm + " -Djvm.resource.tracing=false"}}},
	}
}
