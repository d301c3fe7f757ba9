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
	Name              string            `yaml:"name"`
	Topics            int               `yaml:"topics" check:"positive"`
	Partitions        int               `yaml:"partitionsPerTopic" check:"positive"`
	KeyDistributor    string            `yaml:"keyDistributor"`
	MessageSize       int               `yaml:"messageSize"`
	SizeDistribution  map[string]uint32 `yaml:"messageSizeDistribution"` // weights of ranges
	PayloadFile       string            `yaml:"payloadFile"`
	Randomized        bool              `yaml:"useRandomizedPayloads"`
	RandomShare       float64           `yaml:"randomBytesRatio"`
	PoolSize          int               `yaml:"randomizedPayloadPoolSize"`
	ProducersPerTopic int               `yaml:"producersPerTopic" check:"positive"`
	Rate              float64           `yaml:"producerRate"` // of all producers together
	Subscriptions     int               `yaml:"subscriptionsPerTopic"`
	Consumers         int               `yaml:"consumerPerSubscription"`
	BacklogGiB        float64           `yaml:"consumerBacklogSizeGB"`
	DrainRatio        float64           `yaml:"backlogDrainRatio"`
	Minutes           float64           `yaml:"testDurationMinutes"`
	WarmupMinutes     float64           `yaml:"warmupDurationMinutes"`

	// In forks of the benchmark, these set how often statistics are printed.
	SampleMillis float64 `yaml:"sampleRateMillis"`
	LogMillis    float64 `yaml:"logIntervalMillis"`
}

// isOpenMessaging reports whether a workload file has a field that exists only in the format of the
// OpenMessaging Benchmark.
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

// parseOpenMessaging converts a file of the OpenMessaging Benchmark to the closest Spec. The Spec's
// notes say what was approximated or ignored.
func parseOpenMessaging(text []byte) (Spec, error) {
	var file openMessaging
	if err := DecodeYAML(text, &file); err != nil {
		return Spec{}, err
	}
	sizes, sizeWasRaised, sizesErr := file.bodySizes()
	if err := errors.Join(sizesErr, file.check()); err != nil { // report all problems at once
		return Spec{}, err
	}
	s := Spec{
		Name:           file.Name,
		Topics:         file.Topics,
		QueuesPerTopic: file.Partitions,
		BodySizes:      sizes,
		Duration:       Duration(file.Minutes * float64(time.Minute)),
	}
	var notes []string
	note := func(format string, args ...any) { notes = append(notes, fmt.Sprintf(format, args...)) }
	s.Producers = file.ProducersPerTopic * file.Topics
	if s.Producers > maxThreads {
		note("%d producers share %d concurrent puts", s.Producers, maxThreads)
		s.Producers = maxThreads
	}
	if file.Rate > 0 && file.Rate < unlimitedRate {
		s.Rate = Rates{{PerSecond: file.Rate}}
	} else {
		// The file means "as fast as possible". With an empty s.Rate, a run tries rising rates.
		s.Rate = Rates{}
		s.Duration /= 10
		note("producerRate %.0f runs as a ladder of rates, each for a tenth of the time", file.Rate)
	}
	if sizeWasRaised {
		note("bodies have at least %d bytes", MinBodyBytes)
	}
	if file.Randomized {
		s.Compressible = Ratio(min(1/file.RandomShare, MaxRatio))
	} else {
		note("bodies are random bytes, not the content of payloadFile")
	}
	// Each subscription becomes a consumer group, which lags if the file asks for a backlog. The
	// benchmark sums the backlog over the subscriptions, so each has an equal share of it.
	lag := Bytes(file.BacklogGiB * (1 << 30) / float64(max(file.Subscriptions, 1)))
	s.Groups = slices.Repeat([]Group{{Lag: Lag{Bytes: lag}}}, file.Subscriptions)
	if s.hasLaggingGroup() {
		s.LogSize = lag + max(lag/4, 1<<30) // so that retention does not overtake the groups at once
		s.CatchUpRate = s.rateToShrinkBacklog()
		note("the backlog is written before the run and read at %v/s, so there is no end-to-end latency", s.CatchUpRate)
	}
	note("every message has a unique key, and retention keeps the log at a fixed size")
	if ignored := file.ignoredFields(); len(ignored) > 0 {
		note("ignored: %s", strings.Join(ignored, ", "))
	}
	s.Notes = []string{"read as an OpenMessaging Benchmark file: " + strings.Join(notes, "; ")}
	return s, nil
}

// rateToShrinkBacklog returns a catch-up rate of twice the append rate, but at least the default.
// s.Rate must be empty, or one rate in messages per second.
func (s Spec) rateToShrinkBacklog() Bytes {
	if len(s.Rate) == 0 {
		return defaultCatchUpRate
	}
	appendedBytesPerSecond := s.Rate[0].PerSecond * s.BodySizes.Mean()
	return max(defaultCatchUpRate, Bytes(2*appendedBytesPerSecond))
}

// ignoredFields returns the names of the fields that the file sets, but that have no effect here.
func (o openMessaging) ignoredFields() (ignored []string) {
	ignore := func(name string, isSet bool) {
		if isSet {
			ignored = append(ignored, name)
		}
	}
	ignore("messageSize", o.MessageSize != 0 && len(o.SizeDistribution) > 0)
	ignore("consumerPerSubscription", o.Consumers > 1)
	ignore("keyDistributor", o.KeyDistributor != "")
	ignore("randomizedPayloadPoolSize", o.PoolSize != 0)
	ignore("consumerBacklogSizeGB", o.BacklogGiB > 0 && o.Subscriptions == 0)
	ignore("backlogDrainRatio", o.DrainRatio != 0)
	ignore("warmupDurationMinutes", o.WarmupMinutes != 0)
	ignore("sampleRateMillis", o.SampleMillis != 0)
	ignore("logIntervalMillis", o.LogMillis != 0)
	return ignored
}

// check returns an error for every field that is out of range.
func (o openMessaging) check() error {
	var p problems
	p.checkRange("topics", float64(o.Topics), 1, maxQueues)
	p.checkRange("partitionsPerTopic", float64(o.Partitions), 1, maxQueues)
	if len(o.SizeDistribution) == 0 {
		p.checkRange("messageSize", float64(o.MessageSize), 1, maxBodyBytes)
	}
	p.checkRange("randomBytesRatio", o.RandomShare, 0, 1)
	p.checkRange("producersPerTopic", float64(o.ProducersPerTopic), 1, 1<<30)
	p.checkRange("producerRate", o.Rate, 0, 1<<40)
	p.checkRange("subscriptionsPerTopic", float64(o.Subscriptions), 0, maxGroups)
	p.checkRange("consumerBacklogSizeGB", o.BacklogGiB, 0, 1<<20)
	p.checkRange("testDurationMinutes", o.Minutes, 0.001, MaxDuration.Minutes())
	return errors.Join(p...)
}

// bodySizes converts the file's message sizes to Sizes. raised reports whether a size had to be
// raised to MinBodyBytes. As in the OpenMessaging Benchmark, a range stands for its midpoint, and a
// KB has 1,024 bytes. For example, "256-1KB" gives bodies of 640 bytes.
func (o openMessaging) bodySizes() (sizes Sizes, raised bool, err error) {
	var parts []string // SIZExWEIGHT, for ParseSizes
	add := func(size int, weight uint32) {
		raised = raised || size < MinBodyBytes
		size = min(max(size, MinBodyBytes), maxBodyBytes)
		parts = append(parts, fmt.Sprintf("%dx%d", size, weight))
	}
	if len(o.SizeDistribution) == 0 {
		add(o.MessageSize, 1)
	}
	toBinaryUnits := strings.NewReplacer("KB", "KiB", "MB", "MiB", " ", "")
	for _, sizeRange := range slices.Sorted(maps.Keys(o.SizeDistribution)) {
		from, to, _ := strings.Cut(toBinaryUnits.Replace(strings.ToUpper(sizeRange)), "-")
		low, lowErr := ParseBytes(from)
		high, highErr := ParseBytes(to)
		parsed := lowErr == nil && highErr == nil
		if !parsed || low > high || high > maxBodyBytes {
			return Sizes{}, false, fmt.Errorf("messageSizeDistribution: got %q, want a range such as 256-1KB, up to %dMB",
				sizeRange, maxBodyBytes>>20)
		}
		if weight := o.SizeDistribution[sizeRange]; weight > 0 {
			midpoint := int(low+high) / 2
			add(midpoint, weight)
		}
	}
	if len(parts) == 0 {
		return Sizes{}, false, errors.New("messageSizeDistribution: all weights are 0")
	}
	sizes, err = ParseSizes(strings.Join(parts, ","))
	return sizes, raised, err
}
