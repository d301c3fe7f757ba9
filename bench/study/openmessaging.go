package study

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/goccy/go-yaml"

	"commitlab/bench/workload"
)

// openMessaging is a workload file of the OpenMessaging Benchmark, which measures a broker through
// its network clients.
type openMessaging struct {
	Name          string  `yaml:"name"`
	Topics        int     `yaml:"topics" check:"positive"`
	Partitions    int     `yaml:"partitionsPerTopic" check:"positive"`
	Keys          string  `yaml:"keyDistributor"`
	Size          int     `yaml:"messageSize"`
	PayloadFile   string  `yaml:"payloadFile"`
	Randomized    bool    `yaml:"useRandomizedPayloads"`
	RandomShare   float64 `yaml:"randomBytesRatio"`
	PoolSize      int     `yaml:"randomizedPayloadPoolSize"`
	Producers     int     `yaml:"producersPerTopic" check:"positive"`
	Rate          float64 `yaml:"producerRate"` // of all producers together
	Subscriptions int     `yaml:"subscriptionsPerTopic"`
	Consumers     int     `yaml:"consumerPerSubscription"`
	BacklogGiB    float64 `yaml:"consumerBacklogSizeGB"`
	DrainRatio    float64 `yaml:"backlogDrainRatio"`
	Minutes       float64 `yaml:"testDurationMinutes"`
	WarmupMinutes float64 `yaml:"warmupDurationMinutes"`
}

// isOpenMessaging reports whether a workload file has a field that only that format has.
func isOpenMessaging(text []byte) bool {
	var fields map[string]any
	_ = yaml.Unmarshal(text, &fields) // the caller's strict decoding reports any error
	return fields["partitionsPerTopic"] != nil || fields["producerRate"] != nil || fields["testDurationMinutes"] != nil
}

const (
	// unlimitedRate is the producerRate that many files use to mean "as fast as possible".
	unlimitedRate = 10_000_000
	// maxThreads limits the concurrent puts, and the concurrent reads of a group. Clients share the
	// threads of a broker, so more clients do not mean more concurrent calls of its store.
	maxThreads = 16
)

// broker returns the nearest equivalent of o. Its notes say what was approximated or ignored.
func (o openMessaging) broker() (workload.Broker, error) {
	var errs []error
	within := func(name string, got, least, most float64) {
		if !(got >= least && got <= most) {
			errs = append(errs, fmt.Errorf("%s: got %.10g, want %.10g to %.10g", name, got, least, most))
		}
	}
	within("topics", float64(o.Topics), 1, 1<<30)
	within("partitionsPerTopic", float64(o.Partitions), 1, 1<<30)
	within("messageSize", float64(o.Size), 1, 64<<20)
	within("randomBytesRatio", o.RandomShare, 0, 1)
	within("producersPerTopic", float64(o.Producers), 1, 1<<30)
	within("producerRate", o.Rate, 0, 1<<40)
	within("subscriptionsPerTopic", float64(o.Subscriptions), 0, 64)
	within("consumerPerSubscription", float64(o.Consumers), float64(min(max(o.Subscriptions, 0), 1)), 1<<30)
	within("consumerBacklogSizeGB", o.BacklogGiB, 0, 1<<20)
	within("testDurationMinutes", o.Minutes, 0.001, workload.MaxDuration.Minutes())
	if err := errors.Join(errs...); err != nil {
		return workload.Broker{}, err
	}

	b := workload.Broker{Name: o.Name, Topics: o.Topics, Queues: o.Partitions, Rate: o.Rate, Steady: workload.Duration(o.Minutes * float64(time.Minute))}
	var changes, ignored []string
	change := func(format string, args ...any) { changes = append(changes, fmt.Sprintf(format, args...)) }
	threads := func(perTopic int, clients, calls string) int {
		n := perTopic * o.Topics
		if n > maxThreads {
			change("%d %s share %d concurrent %s", n, clients, maxThreads, calls)
		}
		return min(n, maxThreads)
	}
	b.Producers = threads(o.Producers, "producers", "puts")
	if o.Rate == 0 || o.Rate >= unlimitedRate {
		b.Rate = 0
		change("producerRate %.0f runs as a closed loop (loadgen capacity searches for a sustainable rate)", o.Rate)
	}
	if o.Size < workload.MinBrokerBody {
		change("bodies have %d bytes instead of %d", workload.MinBrokerBody, o.Size)
	}
	var err error
	if b.Size, err = workload.ParseSizes(strconv.Itoa(max(o.Size, workload.MinBrokerBody))); err != nil {
		return b, err
	}
	if o.Randomized {
		b.Compressible = workload.Ratio(min(1/o.RandomShare, workload.MaxRatio))
	} else {
		change("bodies are random bytes, not the content of payloadFile")
	}
	if o.Subscriptions > 0 {
		group := workload.Group{Consumers: threads(o.Consumers, "consumers per group", "reads"), Lag: workload.Lag{Bytes: workload.Bytes(o.BacklogGiB * (1 << 30))}}
		for range o.Subscriptions {
			b.Groups = append(b.Groups, group)
		}
		if lag := group.Lag.Bytes; lag > 0 {
			b.Log = lag + max(lag/4, 1<<30) // so that retention does not overtake the groups at once
			b.Steady, b.CatchUp = b.Steady/2, b.Steady/2
			change("the backlog is written before the run and read in its second half, so there is no end-to-end latency")
		}
	}
	change("every message has a unique key, and retention keeps the log at a fixed size")
	ignore := func(name string, isSet bool) {
		if isSet {
			ignored = append(ignored, name)
		}
	}
	ignore("keyDistributor", o.Keys != "")
	ignore("randomizedPayloadPoolSize", o.PoolSize != 0)
	ignore("consumerBacklogSizeGB", o.BacklogGiB > 0 && o.Subscriptions == 0)
	ignore("backlogDrainRatio", o.DrainRatio != 0)
	ignore("warmupDurationMinutes", o.WarmupMinutes != 0)
	if len(ignored) > 0 {
		change("ignored: %s", strings.Join(ignored, ", "))
	}
	b.Notes = []string{"read as an OpenMessaging Benchmark file: " + strings.Join(changes, "; ")}
	return b, nil
}
