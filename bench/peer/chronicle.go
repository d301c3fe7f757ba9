package peer

var (
	chronicleProgram         = chronicle("chronicle", "plain", "Chronicle Queue on a Java virtual machine, with its defaults")
	chroniclePretouchProgram = chronicle("chronicle-pretouch", "pretouch", "the same with its pretoucher: a thread touches pages ahead of the writer every 100 ms")
)

// chronicle is Chronicle Queue in a variant of its run.sh, on the same virtual machine as RocketMQ
// and without its tracing of resources, which is a debugging aid.
func chronicle(name, variant, doc string) program {
	return program{
		name:      name,
		command:   []string{"bench/peer/chronicle/run.sh", variant},
		scenarios: []string{"append", "get"},
		durability: func(Options) string {
			return "mapped, never synced: a power cut loses what the kernel has not written back"
		},
		configs: []Config{{Name: name, Doc: doc, Options: Options{JVM: jvm + " -Djvm.resource.tracing=false"}}},
	}
}
