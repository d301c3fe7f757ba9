package scenario

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/message"
)

// These tests count what reads cost with a modelled page cache; see pageCache.

// What is read after a reboot is cached for the next reader, if it fits (risingwave issue 27114).
func TestReadCost_RepeatedReadsNeedTheDiskOnce(t *testing.T) {
	t.Parallel()
	for name, read := range map[string]func(*backlog){"lookups": (*backlog).lookUp, "replays": (*backlog).replay, "Consume": (*backlog).consume} {
		t.Run(name, func(t *testing.T) {
			b := newBacklog(t, newPageCache(), Options{ColdAfterBytes: backlogFits}, denseLog)
			b.reboot()
			for pass := range 3 {
				cost := b.costOf(func() { read(b) })
				if needsDisk := cost.requests > 0; needsDisk != (pass == 0) {
					t.Errorf("pass %d cost %+v, want requests only in the first", pass+1, cost)
				}
				b.restart() // so that no cache of the store's own can serve the next pass
			}
		})
	}
}

// checkLargeRequests checks that a consumer reads the given number of uncached bytes in large
// requests, and that it seldom waits for them.
func (b *backlog) checkLargeRequests(uncachedBytes int64, consumer func()) readCost {
	b.t.Helper()
	cost := b.costOf(consumer)
	if cost.bytes < uncachedBytes || cost.requests > uncachedBytes/(32<<10) || cost.waits > uncachedBytes/(128<<10) {
		b.t.Errorf("%d uncached bytes cost %+v, want 32 KiB for each request and 128 KiB for each wait", uncachedBytes, cost)
	}
	return cost
}

func TestReadCost_AConsumerMakesLargeRequestsWithoutDirectIO(t *testing.T) {
	t.Parallel()
	for name, coldAfter := range map[string]int64{"fits": backlogFits, "does not fit": backlogDoesNotFit} {
		t.Run(name, func(t *testing.T) {
			c := newPageCache()
			c.directErr = errors.ErrUnsupported
			b := newBacklog(t, c, Options{ColdAfterBytes: coldAfter}, denseLog)
			b.reboot()
			b.checkLargeRequests(b.logBytes(), b.replay)
		})
	}
}

// A cached start of the log says nothing about the rest.
func TestReadCost_AConsumerMakesLargeRequestsAfterAPartialEviction(t *testing.T) {
	t.Parallel()
	const cachedBytes = 2 << 20
	b := newBacklog(t, newPageCache(), Options{ColdAfterBytes: backlogFits}, layout{messages: 2000, bodyBytes: 4000})
	b.evict(cachedBytes)
	// The consumer may take page faults until it notices the eviction.
	cost := b.costOf(b.replaySlowly)
	uncachedBytes := b.logBytes() - cachedBytes
	if cost.bytes < uncachedBytes || cost.faults > maxWrongGuessFaults || cost.requests-cost.faults > uncachedBytes/(32<<10) {
		t.Errorf("%d uncached bytes cost %+v, want few faults, and 32 KiB for each other request", uncachedBytes, cost)
	}
}

// A sandbox may forbid mincore.
func TestReadCost_ACachedBacklogIsReadFromMemoryWithoutMincore(t *testing.T) {
	t.Parallel()
	var log warnings
	c := newPageCache()
	c.mincoreErr = syscall.EPERM
	b := newBacklog(t, c, Options{ColdAfterBytes: backlogDoesNotFit, Logger: log.logger()}, denseLog)
	if cost := b.costOf(func() { b.replay(); b.lookUp() }); cost.requests > 0 {
		t.Errorf("a cached log cost %+v, want no request", cost)
	}
	if outcome := b.Snapshot().SystemCalls["mincore"]; log.count("mincore") != 1 || !strings.HasPrefix(outcome, "failed: ") {
		t.Errorf("the snapshot reports %q for mincore, want a failure and one warning:\n%s", outcome, log.String())
	}
}

func TestReadCost_OneGetWaitsForTheDiskOnce(t *testing.T) {
	t.Parallel()
	for name, l := range map[string]layout{
		"adjacent records":  {messages: 40, bodyBytes: 1000},
		"large records":     {messages: 40, bodyBytes: 7000},
		"scattered records": {messages: 40, bodyBytes: 1000, gapBytes: 150_000},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBacklog(t, newPageCache(), Options{ColdAfterBytes: backlogFits}, l)
			b.reboot()
			var messages int
			cost := b.costOf(func() { messages, _ = b.getFrom(3, nil) })
			if messages != 32 || cost.waits != 1 || cost.faults > 0 {
				t.Errorf("%d messages cost %+v, want 32 for one wait and no fault", messages, cost)
			}
			if ownBytes := 32*int64(b.all[34].size) + 2*modelPageBytes; l.gapBytes == 0 && cost.bytes > ownBytes {
				t.Errorf("read %d bytes, want at most the %d of the records' pages", cost.bytes, ownBytes)
			}
		})
	}
}

func TestReadCost_ALookupReadsOnlyItsPages(t *testing.T) {
	t.Parallel()
	b := newBacklog(t, newPageCache(), Options{ColdAfterBytes: backlogDoesNotFit}, shortLog)
	b.reboot()
	cost := b.costOf(func() { read(t, b.Store, b.all[50].offset) })
	if cost.requests != 1 || cost.bytes > 2*modelPageBytes || cost.directBytes > 0 {
		t.Errorf("one lookup cost %+v, want one request for two pages of the page cache", cost)
	}
}

// The queue entry gives the size, so even a delayed message or a search by time needs one request.
func TestReadCost_AQueuedRecordIsOneRequest(t *testing.T) {
	t.Parallel()
	b := newBacklog(t, newPageCache(), Options{}, layout{messages: 1, bodyBytes: 30_000, gapBytes: 9000})
	b.reboot()
	cost := b.costOf(func() {
		_, err := b.OffsetByTime("t", 0, 1, Lower)
		noErrors(t, err)
	})
	if cost.requests != 1 {
		t.Errorf("the search cost %+v, want one request", cost)
	}
}

func TestReadCost_ACorruptSizeIsNotRead(t *testing.T) {
	t.Parallel()
	b := newBacklog(t, newPageCache(), Options{}, layout{messages: 10, bodyBytes: 1000, gapBytes: 100_000})
	b.reboot()
	(&oldStore{dir: dirOf(b.Store), o: b.Options()}).overwriteLog(t, 1, []byte{8}) // adds 512 KiB to the size
	cost := b.costOf(func() {
		if _, err := b.At(0); err == nil {
			t.Error("the corrupt record was returned")
		}
	})
	if cost.bytes == 0 || cost.bytes > 16<<10 {
		t.Errorf("read %d bytes, want a few pages", cost.bytes)
	}
}

func TestReadCost_CachedReadsRarelyMakeASystemCall(t *testing.T) {
	t.Parallel()
	const passes = 10
	for name, coldAfter := range map[string]int64{"fits": backlogFits, "does not fit": backlogDoesNotFit} {
		t.Run(name, func(t *testing.T) {
			b := newBacklog(t, newPageCache(), Options{ColdAfterBytes: coldAfter}, layout{messages: 2000, bodyBytes: 100})
			b.restart()
			for kind, c := range map[string]struct {
				pass  func()
				reads int
			}{"lookups": {b.lookUp, b.lookups()}, "Gets": {b.replay, len(b.all) / 32}} {
				cost := b.costOf(func() {
					for range passes {
						c.pass()
					}
				})
				if reads := int64(passes * c.reads); cost.mincores > reads/8 || cost.populates+cost.gathers > 0 {
					t.Errorf("%d %s cost %+v, want at most one mincore for eight", reads, kind, cost)
				}
			}
		})
	}
}

// maxWrongGuessFaults is the most page faults that an eviction may cause in one part of the log.
const maxWrongGuessFaults = 128

// The store has seen the log cached many times when it is evicted.
func TestReadCost_AWrongGuessCostsFewPageFaults(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		layout
		read func(*backlog)
	}{
		"lookups":                      {denseLog, (*backlog).lookUp},
		"adjacent records":             {layout{messages: 480, bodyBytes: 4000}, (*backlog).replaySlowly},
		"a page for each small record": {layout{messages: 600, bodyBytes: 10, gapBytes: 4000}, (*backlog).replaySlowly},
		"Consume, adjacent records":    {layout{messages: 480, bodyBytes: 4000}, (*backlog).consume},
		"Consume, small records":       {layout{messages: 600, bodyBytes: 10, gapBytes: 4000}, (*backlog).consume},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBacklog(t, newPageCache(), Options{ColdAfterBytes: backlogFits}, c.layout)
			var most int64
			defer func() { t.Logf("up to %d page faults", most) }()
			for round := range 3 { // the eviction comes at different times after the store last asked
				b.restart() // ends the doubt from the previous eviction
				for range 8 + round {
					c.read(b)
				}
				b.evict(0)
				most = max(most, b.costOf(func() { c.read(b) }).faults)
			}
			if most == 0 || most > maxWrongGuessFaults {
				t.Errorf("an eviction caused up to %d page faults, want 1 to %d", most, maxWrongGuessFaults)
			}
		})
	}
}

// Only the first Get, which might be the only one, and the last ColdAfterBytes use the page cache.
func TestReadCost_ABacklogThatDoesNotFitStaysOutOfThePageCache(t *testing.T) {
	t.Parallel()
	b := newBacklog(t, newPageCache(), Options{ColdAfterBytes: 1 << 20}, layout{messages: 2000, bodyBytes: 4000})
	for _, read := range []func(){b.replay, b.consume} {
		b.reboot()
		cost := b.checkLargeRequests(b.logBytes()-modelPageBytes, read)
		if cachedBytes := cost.bytes - cost.directBytes; cachedBytes > b.Options().ColdAfterBytes+512<<10 {
			t.Errorf("%d of %d bytes were read into the page cache", cachedBytes, b.logBytes())
		}
	}
}

// everyNth is a filter that must read each record, and accepts one in so many.
type everyNth int64

func (everyNth) MatchEntry(int64) bool                  { return true }
func (n everyNth) MatchRecord(rec *message.Record) bool { return rec.QueueOffset%int64(n) == 0 }

// A Get that went on until it had its messages would read most records one by one.
func TestReadCost_AFilterOfRecordsKeepsRequestsLarge(t *testing.T) {
	t.Parallel()
	const filter = everyNth(100)
	for name, coldAfter := range map[string]int64{"fits": backlogFits, "does not fit": backlogDoesNotFit} {
		t.Run(name, func(t *testing.T) {
			b := newBacklog(t, newPageCache(), Options{ColdAfterBytes: coldAfter}, denseLog)
			b.reboot()
			b.checkLargeRequests(b.logBytes(), func() {
				if got, want := b.replayWith(filter), len(b.all)/int(filter); got != want {
					t.Errorf("got %d messages, want %d", got, want)
				}
			})
		})
	}
}
