package shape

import (
	"bytes"
	"maps"
	"math"
	"math/bits"
	"net/netip"
	"path/filepath"
	"slices"
	"sort"
	"strings"

	"commitlab/bench/workload"
	"commitlab/engine/message"
)

// A sample holds statistics about the records in the sampled ranges of the commit log. Each range
// is called a window.
type sample struct {
	finishedWindows int
	coveredBytes    int64 // bytes of log in the windows
	logGrowth       timeline

	records, recordBytes int64 // all records
	// messages excludes the copies that the broker writes when it delivers a delayed message. The
	// counts below are of these messages.
	messages, delayedMessages, systemMessages int64
	withTag, withUniqueKey, otherKeys         int64
	sizeClasses                               [32]struct{ count, bytes int64 } // of bodies, by power of two
	tagHashes                                 map[int32]bool
	topics                                    map[string]*topic // of applications
	messagesByBatchSize                       map[int]int64

	// These describe the current window.
	currentBatch     put
	currentBatchSize int
	lastInWindow     point
}

// A topic counts the sampled messages of one topic.
type topic struct {
	messages                  int64
	messagesByQueue           map[int32]int64 // without delayed and half messages
	windowsSeenIn, lastWindow int
}

// A put holds the fields that are equal in all records of a batch. Adjacent records with the same
// values are assumed to have been sent as one batch.
type put struct {
	topic            string
	queue            int32
	bornMs, storedMs int64
	producer         netip.AddrPort
}

func newSample() *sample {
	return &sample{tagHashes: map[int32]bool{}, topics: map[string]*topic{}, messagesByBatchSize: map[int]int64{}}
}

var systemTopicPrefixes = []string{
	message.RetryTopicPrefix, "%DLQ%", message.LightTopicPrefix, message.ScheduleTopic,
	"RMQ_SYS_", "rmq_sys_", "TRANS_CHECK_MAX_TIME_TOPIC",
}

// isSystemTopic reports whether the broker, not an application, owns a topic.
func isSystemTopic(topic string) bool {
	return slices.ContainsFunc(systemTopicPrefixes, func(prefix string) bool {
		return strings.HasPrefix(topic, prefix)
	})
}

// isDelayedCopy reports whether a record is the second copy of a delayed message. A broker first
// stores such a message in a system topic, and copies it to its real topic when it is due.
func isDelayedCopy(rec *message.Record) bool {
	if _, timed := rec.Properties.Get("TIMER_DEQUEUE_MS"); timed {
		return true
	}
	// The copy keeps the property that holds its real topic. A committed transactional message has
	// that property too, so exclude those.
	destination, _ := rec.Properties.Get(message.PropertyRealTopic)
	isCopy := bytes.Equal(destination, rec.Topic)
	return isCopy && message.TransactionOf(rec.SysFlag) == message.TransactionNone
}

// isDelayTopic reports whether a topic is one in which delayed messages wait.
func isDelayTopic(topic string) bool {
	return topic == message.ScheduleTopic || topic == message.TimerTopic
}

// add adds a record to the statistics. Call it for each record of a window (a sampled range of the
// log) in order, and then call endWindow.
func (s *sample) add(rec *message.Record) {
	if s.lastInWindow == (point{}) { // rec is the window's first record
		s.logGrowth = append(s.logGrowth, pointOf(rec))
	}
	s.lastInWindow = pointOf(rec)
	s.records++
	s.recordBytes += int64(rec.Size)
	if isDelayedCopy(rec) { // not a new message
		return
	}
	s.messages++
	s.countInBatch(rec)
	s.countContent(rec)
	s.countTopic(rec)
}

// countInBatch adds rec to the current batch if it has the same queue, producer and timestamps, and
// otherwise starts a new batch. A delayed message is a batch of one.
func (s *sample) countInBatch(rec *message.Record) {
	p := put{string(rec.Topic), rec.QueueID, rec.BornTimestamp, rec.StoreTimestamp, rec.BornHost}
	delayed := isDelayTopic(p.topic)
	if p != s.currentBatch || delayed {
		s.endBatch()
	}
	s.currentBatch = p
	s.currentBatchSize++
	if delayed {
		s.delayedMessages++
	}
}

// countContent counts the size, the tag and the keys of a message.
func (s *sample) countContent(rec *message.Record) {
	// Limit the size to what a workload can send.
	size := min(max(len(rec.Body), workload.MinBodyBytes), message.DefaultMaxBodyBytes)
	class := &s.sizeClasses[bits.Len(uint(size))] // one class per power of two
	class.count++
	class.bytes += int64(size)
	values := rec.Properties.DispatchValues()
	if values.Tags != nil {
		s.withTag++
		s.tagHashes[message.StringHash(values.Tags)] = true
	}
	if values.UniqueKey != nil {
		s.withUniqueKey++
	}
	for range rec.Properties.Keys() {
		s.otherKeys++
	}
}

// countTopic counts a message for the topic and the queue to which its producer sent it.
// A message for a system topic is counted only in s.systemMessages.
func (s *sample) countTopic(rec *message.Record) {
	name := string(rec.Topic)
	// Delayed messages and uncommitted transactional ("half") messages wait in a system topic.
	// A property holds the topic that the producer chose.
	waitsInBroker := isDelayTopic(name) || name == message.HalfTopic
	if destination, ok := rec.Properties.Get(message.PropertyRealTopic); ok && waitsInBroker {
		name = string(destination)
	}
	if isSystemTopic(name) {
		s.systemMessages++
		return
	}
	t := s.topics[name]
	if t == nil {
		t = &topic{messagesByQueue: map[int32]int64{}, lastWindow: -1} // not seen in any window yet
		s.topics[name] = t
	}
	t.messages++
	if name == string(rec.Topic) { // otherwise the queue ID is that of a system topic
		t.messagesByQueue[rec.QueueID]++
	}
	if currentWindow := s.finishedWindows; t.lastWindow != currentWindow {
		t.windowsSeenIn++
		t.lastWindow = currentWindow
	}
}

// endBatch counts the messages of the current batch, and starts an empty batch.
func (s *sample) endBatch() {
	s.messagesByBatchSize[s.currentBatchSize] += int64(s.currentBatchSize)
	s.currentBatch = put{}
	s.currentBatchSize = 0
}

// endWindow finishes one sampled range of the log, after add was called for its records. It adds
// the range's last record to the timeline of log growth, and resets the state for the next range.
func (s *sample) endWindow(coveredBytes int64) {
	s.endBatch()
	if s.lastInWindow != (point{}) { // the window had a record
		s.logGrowth = append(s.logGrowth, s.lastInWindow)
	}
	s.finishedWindows++
	s.coveredBytes += coveredBytes
	s.lastInWindow = point{}
}

// share returns n divided by the number of sampled messages, excluding messages in system topics.
func (s *sample) share(n int64) float64 { return float64(n) / float64(s.messages-s.systemMessages) }

// estimateBatch estimates how many messages the producers send in one batch. The log does not mark
// batches, so adjacent records with the same queue, producer and timestamps are counted as one
// batch. The estimate is the median batch size over all sampled messages.
//
// If a few queues get most of the traffic, single messages often look like a batch by chance. In
// that case, an estimate above 1 is not trusted, and it returns size 1 with known set to false.
func (s *sample) estimateBatch() (size int, known bool) {
	size = s.medianBatchSize()
	var sameQueueChance float64 // that two messages go to the same queue
	for _, t := range s.topics {
		for _, n := range t.messagesByQueue {
			sameQueueChance += s.share(n) * s.share(n)
		}
	}
	// A message cannot be mistaken for part of a batch if both adjacent records are in other
	// queues. The median is reliable if that holds for more than half of the messages.
	looksSingleChance := (1 - sameQueueChance) * (1 - sameQueueChance)
	if size > 1 && looksSingleChance <= 0.5 {
		return 1, false
	}
	return size, true
}

// medianBatchSize returns the smallest size such that at least half of the sampled messages are in
// batches up to that size.
func (s *sample) medianBatchSize() (size int) {
	var messagesSoFar int64
	for _, size = range slices.Sorted(maps.Keys(s.messagesByBatchSize)) {
		messagesSoFar += s.messagesByBatchSize[size]
		if 2*messagesSoFar >= s.messages {
			break
		}
	}
	return size
}

// estimateSkew estimates how unevenly the messages are spread over the topics, as the exponent of a
// Zipf distribution. It computes the probability that two sampled messages have the same topic, and
// returns the exponent that gives the same probability.
//
// Note: fitting a curve to the message counts of the busiest topics would be less accurate, because
// a sample tends to overestimate those counts.
func (s *sample) estimateSkew(topics, batchSize int) float64 {
	var sameTopicChance float64
	for _, t := range s.topics {
		// Pairs within one batch always have the same topic, so they say nothing about the skew.
		inOtherBatches := max(t.messages-int64(batchSize), 0)
		sameTopicChance += s.share(t.messages) * s.share(inOtherBatches)
	}
	// The probability grows with the exponent, so use a binary search over 0, 0.05, ..., 10.
	const step, steps = 0.05, 200
	i := sort.Search(steps, func(i int) bool {
		skew := (float64(i) + 0.5) * step // the half step rounds the result to the nearest step
		var zipfChance float64
		for _, share := range zipfShares(topics, skew) {
			zipfChance += share * share
		}
		return zipfChance >= sameTopicChance
	})
	return float64(i) * step
}

// zipfShares returns the fraction of all messages that each topic receives under a Zipf
// distribution with the exponent skew. The busiest topic comes first.
func zipfShares(topics int, skew float64) []float64 {
	shares := make([]float64, topics)
	sum := 0.0
	for i := range shares {
		shares[i] = math.Pow(float64(i+1), -skew)
		sum += shares[i]
	}
	for i := range shares {
		shares[i] /= sum
	}
	return shares
}

// maxListedTopics is the maximum number of topic directories that countQueues lists. If there are
// more topics, the total number of queues is extrapolated.
const maxListedTopics = 500

// topicNames returns the sorted names of the application topics in the sample. If the sample seems
// to have missed topics, the names come from the consume queue directory instead.
func (s *shape) topicNames(r *reader) ([]string, error) {
	names := slices.Sorted(maps.Keys(s.sample.topics))
	seenOnce := 0
	for _, t := range s.sample.topics {
		if t.windowsSeenIn == 1 {
			seenOnce++
		}
	}
	// If many topics were seen only once, the sample has missed others.
	isPartialSample := s.sample.coveredBytes < s.log.endOffset-s.log.startOffset
	manySeenOnce := seenOnce > len(names)/20 // more than 5 %
	if isPartialSample && manySeenOnce {
		dirNames, err := r.listNames(s.queueDir)
		if err != nil {
			return nil, err
		}
		dirNames = slices.DeleteFunc(dirNames, isSystemTopic)
		isRocksDB := slices.Contains(dirNames, "CURRENT") // then the names are database files, not topics
		if len(dirNames) > len(names) && !isRocksDB {
			names = slices.Sorted(slices.Values(dirNames))
		}
	}
	return names, nil
}

// countQueues sets s.topicCount to the number of application topics, and s.queueCount to their
// total number of queues. It counts the queue directories of at most maxListedTopics topics, and
// extrapolates to the others.
func (s *shape) countQueues(r *reader) error {
	names, err := s.topicNames(r)
	if err != nil {
		return err
	}
	topicsToList := min(len(names), maxListedTopics)
	var listedTopics, listedQueues int
	for listedTopics < topicsToList {
		name := names[listedTopics*len(names)/topicsToList] // evenly spaced over names
		queueIDs, err := r.listNumericNames(filepath.Join(s.queueDir, filepath.Base(name)))
		if err != nil {
			return err
		}
		// Directories may be missing, so the queues seen in the log sample give a lower bound.
		minQueues := 1
		if t := s.sample.topics[name]; t != nil {
			minQueues = max(minQueues, len(t.messagesByQueue))
		}
		listedQueues += max(len(queueIDs), minQueues)
		listedTopics++
		if !r.beforeDeadline(queueDeadline) { // checked last, so that at least one topic is listed
			break
		}
	}
	s.topicCount = len(names)
	s.queueCount = listedQueues * len(names) / listedTopics
	return nil
}
