package bench

import (
	"testing"

	"commitlab/bench/benchtest"
)

// These benchmarks run the store at full speed, and report the CPU time of the whole process. Package
// benchtest defines them, because bench/others runs them on other stores.

// jobStores leaves out random and locked, to keep the benchmarks short.
var jobStores = []benchtest.Store{benchtest.Plain, benchtest.Tuned}

func BenchmarkWrite(b *testing.B) { benchtest.RunWrite(b, jobStores...) }

// BenchmarkReplay reads with Consume. Creating a consumer costs one sync, and so does SetPosition.
// Both happen before the measurement, here and in BenchmarkPipeline. The regular saving of the
// positions is measured, and so is the sync that the consumers share when they stop.
func BenchmarkReplay(b *testing.B) { benchtest.RunReplay(b, jobStores...) }

func BenchmarkPipeline(b *testing.B) { benchtest.RunPipeline(b, jobStores...) }

func BenchmarkFind(b *testing.B) { benchtest.RunFind(b, jobStores...) }

func BenchmarkRestart(b *testing.B) {
	benchtest.RunRestart(b, jobStores...)
	benchtest.RunQuietRestart(b, jobStores...)
}
