package workload

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// openMessaging is a workload file of the OpenMessaging Benchmark, which measures a broker through
// its network clients.
type openMessaging struct {
	Name          string            `yaml:"name"`
	Topics        int               `yaml:"topics" check:"positive"`
	Partitions    int               `yaml:"partitionsPerTopic" check:"positive"`
	Keys          string            `yaml:"keyDistributor"`
	Size          int               `yaml:"messageSize"`
	Sizes         map[string]uint32 `yaml:"messageSizeDistribution"` // weights of ranges
	PayloadFile   string            `yaml:"payloadFile"`
	Randomized    bool              `yaml:"useRandomizedPayloads"`
	RandomShare   float64           `yaml:"randomBytesRatio"`
	PoolSize      int               `yaml:"randomizedPayloadPoolSize"`
	Producers     int               `yaml:"producersPerTopic" check:"positive"`
	Rate          float64           `yaml:"producerRate"` // of all producers together
	Subscriptions int               `yaml:"subscriptionsPerTopic"`
	Consumers     int               `yaml:"consumerPerSubscription"`
	BacklogGiB    float64           `yaml:"consumerBacklogSizeGB"`
	DrainRatio    float64           `yaml:"backlogDrainRatio"`
	Minutes       float64           `yaml:"testDurationMinutes"`
	WarmupMinutes float64           `yaml:"warmupDurationMinutes"`

	// In forks of the benchmark, these set how often statistics are printed.
	SampleMillis float64 `yaml:"sampleRateMillis"`
	LogMillis    float64 `yaml:"logIntervalMillis"`
}

// isOpenMessaging reports whether a workload file has a field that only that format has.
func isOpenMessaging(text []byte) bool {
	var fields map[string]any
	_ = DecodeYAML(text, &fields) // the caller's decoding reports any error
	return fields["partitionsPerTopic"] != nil || fields["producerRate"] != nil || fields["testDurationMinutes"] != nil
}

const (
	// unlimitedRate is the producerRate that many files use to mean "as fast as possible".
	unlimitedRate = 10_000_000
	// maxThreads limits the concurrent puts. Clients share the threads of a broker, so more clients
	// do not mean more concurrent calls of its store.
	maxThreads = 16
)

// parseOpenMessaging returns the nearest equivalent of a file. Its notes say what was approximated
// or ignored.
func parseOpenMessaging(text []byte) (Spec, error) {
	var o openMessaging
	if err := DecodeYAML(text, &o); err != nil {
		return Spec{}, err
	}
	sizes, raised, err := o.sizes()
	err = errors.Join(err, o.check())
	if err != nil {
		return Spec{}, err
	}
	s := Spec{
		Name:     o.Name,
		Topics:   o.Topics,
		Queues:   o.Partitions,
		Size:     sizes,
		Duration: Duration(o.Minutes * float64(time.Minute)),
	}
	var changes []string
	change := func(format string, args ...any) { changes = append(changes, fmt.Sprintf(format, args...)) }
	s.Producers = o.Producers * o.Topics
	if s.Producers > maxThreads {
		change("%d producers share %d concurrent puts", s.Producers, maxThreads)
		s.Producers = maxThreads
	}
	if o.Rate > 0 && o.Rate < unlimitedRate {
		s.Rate = Rates{{PerSecond: o.Rate}}
	} else {
		s.Duration /= 10
		change("producerRate %.0f runs as a ladder of rates, each for a tenth of the time", o.Rate)
	}
	if raised {
		change("bodies have at least %d bytes", MinBodyBytes)
	}
	if o.Randomized {
		s.Compressible = Ratio(min(1/o.RandomShare, MaxRatio))
	} else {
		change("bodies are random bytes, not the content of payloadFile")
	}
	lag := Bytes(o.BacklogGiB * (1 << 30))
	s.Groups = slices.Repeat([]Group{{Lag: Lag{Bytes: lag}}}, o.Subscriptions)
	if s.lags() {
		s.Log = lag + max(lag/4, 1<<30) // so that retention does not overtake the groups at once
		s.CatchUp = defaultCatchUp
		if len(s.Rate) > 0 {
			s.CatchUp = max(s.CatchUp, Bytes(2*o.Rate*sizes.Mean())) // so that the backlog shrinks
		}
		change("the backlog is written before the run and read at %v/s, so there is no end-to-end latency", s.CatchUp)
	}
	change("every message has a unique key, and retention keeps the log at a fixed size")
	if ignored := o.ignoredFields(); len(ignored) > 0 {
		change("ignored: %s", strings.Join(ignored, ", "))
	}
	s.Notes = []string{"read as an OpenMessaging Benchmark file: " + strings.Join(changes, "; ")}
	return s, nil
}

// ignoredFields returns the names of the fields that the file sets, but that have no effect here.
func (o openMessaging) ignoredFields() (ignored []string) {
	ignore := func(name string, isSet bool) {
		if isSet {
			ignored = append(ignored, name)
		}
	}
	ignore("messageSize", o.Size != 0 && len(o.Sizes) > 0)
	ignore("consumerPerSubscription", o.Consumers > 1)
	ignore("keyDistributor", o.Keys != "")
	ignore("randomizedPayloadPoolSize", o.PoolSize != 0)
	ignore("consumerBacklogSizeGB", o.BacklogGiB > 0 && o.Subscriptions == 0)
	ignore("backlogDrainRatio", o.DrainRatio != 0)
	ignore("warmupDurationMinutes", o.WarmupMinutes != 0)
	ignore("sampleRateMillis", o.SampleMillis != 0)
	ignore("logIntervalMillis", o.LogMillis != 0)
	return ignored
}

func (o openMessaging) check() error {
	var p problems
	p.within("topics", float64(o.Topics), 1, maxQueues)
	p.within("partitionsPerTopic", float64(o.Partitions), 1, maxQueues)
	if len(o.Sizes) == 0 {
		p.within("messageSize", float64(o.Size), 1, maxBodyBytes)
	}
	p.within("randomBytesRatio", o.RandomShare, 0, 1)
	p.within("producersPerTopic", float64(o.Producers), 1, 1<<30)
	p.within("producerRate", o.Rate, 0, 1<<40)
	p.within("subscriptionsPerTopic", float64(o.Subscriptions), 0, maxGroups)
	p.within("consumerBacklogSizeGB", o.BacklogGiB, 0, 1<<20)
	p.within("testDurationMinutes", o.Minutes, 0.001, MaxDuration.Minutes())
	return errors.Join(p...)
}

// sizes returns the body sizes, and whether any was raised to MinBodyBytes. As in the benchmark, a
// range of messageSizeDistribution stands for its midpoint, and its units are binary.
func (o openMessaging) sizes() (sizes Sizes, raised bool, err error) {
	var parts []string
	add := func(size int, weight uint32) {
		raised = raised || size < MinBodyBytes
		size = min(max(size, MinBodyBytes), maxBodyBytes)
		parts = append(parts, fmt.Sprintf("%dx%d", size, weight))
	}
	if len(o.Sizes) == 0 {
		add(o.Size, 1)
	}
	binary := strings.NewReplacer("KB", "KiB", "MB", "MiB", " ", "")
	for _, span := range slices.Sorted(maps.Keys(o.Sizes)) {
		from, to, _ := strings.Cut(binary.Replace(strings.ToUpper(span)), "-")
		low, lowErr := ParseBytes(from)
		high, highErr := ParseBytes(to)
		parsed := lowErr == nil && highErr == nil
		if !parsed || low > high || high > maxBodyBytes {
			return Sizes{}, false, fmt.Errorf("messageSizeDistribution: got %q, want a range such as 256-1KB, up to %dMB",
				span, maxBodyBytes>>20)
		}
		if o.Sizes[span] > 0 {
			add(int(low+high)/2, o.Sizes[span])
		}
	}
	if len(parts) == 0 {
		return Sizes{}, false, errors.New("messageSizeDistribution: all weights are 0")
	}
	sizes, err = ParseSizes(strings.Join(parts, ","))
	return sizes, raised, err
}
