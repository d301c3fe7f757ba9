package workload

import (
	"fmt"
	"math"
	"math/rand/v2"
	"time"
)

// Draw returns a random, resolved workload for a seed, so that a store can be evaluated on
// workloads that nobody chose. The workload has:
//
//   - bodies of 128 B to 64 KiB;
//   - 16 to 4,096 queues, with even or skewed traffic;
//   - one group that reads new messages;
//   - one lagging group, which reads between 1/16 and all of the topics;
//   - 192 to 512 MiB of memory, and a log of 1.5 times that size;
//   - synchronous flush if the seed is odd.
//
// The memory is drawn uniformly, and the other ranges uniformly on a logarithmic scale.
func Draw(seed uint64) (Spec, error) {
	rng := rand.New(rand.NewPCG(seed, 0))
	queuesLog2 := 4 + rng.IntN(9)           // 16 to 4,096 queues
	maxPerTopicLog2 := min(queuesLog2-4, 4) // at least 16 topics, with at most 16 queues each
	queuesPerTopic := 1 << rng.IntN(maxPerTopicLog2+1)
	topics := (1 << queuesLog2) / queuesPerTopic
	memory := Bytes(3+rng.IntN(6)) * 64 << 20                       // 3 to 8 times 64 MiB
	bodyBytes := 64 * int(math.Round(math.Exp2(1+9*rng.Float64()))) // 2 to 1,024 times 64 B
	skew := rng.IntN(2)
	laggingTopics := topics >> rng.IntN(5) // divided by 1 to 16
	oneSize := sizeRange{low: bodyBytes, high: bodyBytes, weight: 1}
	s := Spec{
		Name:           fmt.Sprintf("drawn-%d", seed),
		Topics:         topics,
		QueuesPerTopic: queuesPerTopic,
		Skew:           float64(skew),
		BodySizes:      Sizes{ranges: []sizeRange{oneSize}, totalWeight: 1, maxBytes: bodyBytes},
		Groups:         []Group{{Name: "tailing"}, {Name: "lagging", Topics: laggingTopics, Lag: Lag{Oldest: true}}},
		LookupRate:     20,
		Memory:         memory,
		LogSize:        memory * 3 / 2,
		FileSize:       32 << 20,
		Duration:       Duration(2 * time.Second),
	}
	if seed%2 == 1 {
		// Each producer waits for its sync, so use enough producers to keep about 2 MiB in flight.
		// With far fewer, the number of producers would limit the rate, and not the store.
		s.Sync = true
		const bytesInFlight, mostProducers = 2 << 20, 2048
		s.Producers = min(max(bytesInFlight/bodyBytes, SyncProducers), mostProducers)
	}
	// The lagging group should advance through the log at 10 MB/s. CatchUpRate counts only the
	// message bodies of its own topics, so scale that speed down accordingly.
	const logBytesPerSecond = 10e6
	bodyBytesPerSecond := logBytesPerSecond * s.LaggingShares()[0] * s.BodySizes.Mean() / s.RecordBytes()
	s.CatchUpRate = Bytes(math.Round(bodyBytesPerSecond/1e3) * 1e3) // in whole kB
	return s.Resolve()
}
