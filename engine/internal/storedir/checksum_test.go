package storedir

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/internal/commitlog"
)

// A configFormat saves a sample of one file in config/, and loads it again.
type configFormat struct {
	save func(Layout) error
	load func(Layout) (any, error)
	// golden is what save writes, and old is the same sample as release 0.7 wrote it.
	golden, old string
}

var sampleEnds = []QueueEnd{{"t", 3, 7, 4096}}

var configFormats = map[string]configFormat{
	"deletedTopics.json": {
		save: func(l Layout) error {
			return errors.Join(
				l.SaveDeletedTopics(DeletedTopics{"a": {Before: 10, Next: NextOffsets{{0, 7}, {1, 2}}}}),
				l.AppendDeletedTopic("b @", DeletedTopic{Before: 20}))
		},
		load: func(l Layout) (any, error) { return l.LoadDeletedTopics() },
		golden: `{"crc32":"678bd211","topics":{"a":{"before":10,"next":{"0":7,"1":2}}}}` + "\n" +
			`{"crc32":"b5a7ba5a","topics":{"b @":{"before":20,"next":{}}}}`,
		old: `{ "topics": { "a": { "before": 10, "next": { "0": 7, "1": 2 } } } }` + "\n" +
			`{"topics":{"b @":{"before":20,"next":{}}}}`,
	},
	"consumers.json": {
		save: func(l Layout) error {
			a, b := ConsumerKey{"a", "t", 3}, ConsumerKey{"b", "t", 3}
			return errors.Join(
				l.SaveConsumers([]ConsumerPosition{{a, 7, 4096, 0}, {b, 1, 90, 0}}),
				l.AppendConsumers([]ConsumerPosition{{b, NoPosition, 4096, 0}}))
		},
		load: func(l Layout) (any, error) { return l.LoadConsumers() },
		golden: `{"crc32":"f799de5b","positions":[{"name":"a","topic":"t","queue":3,"next":7,"logEnd":4096},{"name":"b","topic":"t","queue":3,"next":1,"logEnd":90}]}` + "\n" +
			`{"crc32":"0e864d5e","positions":[{"name":"b","topic":"t","queue":3,"next":-1,"logEnd":4096}]}`,
		old: `{"positions":[{"name":"a","topic":"t","queue":3,"next":7,"logEnd":4096}]}`, // edited by hand
	},
	"queueEnds.json": {
		save:   func(l Layout) error { return l.SaveQueueEnds(sampleEnds) },
		load:   func(l Layout) (any, error) { return l.LoadQueueEnds() },
		golden: `{"crc32":"07827f8d","contents":[{"topic":"t","queue":3,"next":7,"logEnd":4096}]}`,
		old:    `[ { "topic": "t", "queue": 3, "next": 7, "logEnd": 4096 } ]`,
	},
	"expiredQueues.json": {
		save:   func(l Layout) error { return errors.Join(l.MakeConfigDir(), l.SaveExpiredQueues(sampleEnds)) },
		load:   func(l Layout) (any, error) { return l.LoadExpiredQueues() },
		golden: `{"crc32":"07827f8d","contents":[{"topic":"t","queue":3,"next":7,"logEnd":4096}]}`,
		old:    `[{"topic":"t","queue":3,"next":7,"logEnd":4096}]`,
	},
	"skippedRanges.json": {
		save:   func(l Layout) error { return l.SaveSkipped(commitlog.Ranges{{From: 10, To: 120}}) },
		load:   func(l Layout) (any, error) { return l.LoadSkipped() },
		golden: `{"crc32":"6b0d2a37","ranges":[{"from":10,"to":120}]}`,
		old:    `{ "ranges": [ { "from": 10, "to": 120 } ] }`,
	},
	"clockMark.json": {
		save:   func(l Layout) error { return l.SaveClockMark(time.Unix(1e9, 0)) },
		load:   func(l Layout) (any, error) { return l.LoadClockMark(), l.CheckConfig()[clockMarkFile] },
		golden: `{"crc32":"031e2e04","contents":"2001-09-09T01:46:40Z"}`,
		old:    `"2001-09-09T01:46:40Z"`,
	},
	"retention.json": {
		save:   func(l Layout) error { return l.SaveRetention(720 * time.Hour) },
		load:   func(l Layout) (any, error) { return l.LoadRetention() },
		golden: `{"crc32":"81b878c6","fileReserved":"720h0m0s"}`,
		old:    `{ "fileReserved": "720h" }`, // as a person may write it; 0.7 had no such file
	},
	"options.json": {
		save: func(l Layout) error {
			return l.SaveOptions(RememberedOptions{"1s 2h", "02;14", 80, true, true, true, true, 4096, 20, 8192, 5, 7})
		},
		load:   func(l Layout) (any, error) { return l.LoadOptions() },
		golden: `{"crc32":"2b6b34de",` + sampleOptions,
		old:    `{` + sampleOptions,
	},
	"delayOffset.json": {
		save:   func(l Layout) error { return l.SaveDelayOffsets(DelayOffsets{3: 15}, 1, 2) },
		load:   func(l Layout) (any, error) { return l.LoadDelayOffsets() },
		golden: `{"crc32":"e702de15","dataVersion":{"counter":1,"stateVersion":0,"timestamp":2},"offsetTable":{"3":15}}`,
		old:    `{ "offsetTable": { "3": 15 } }`,
	},
}

const sampleOptions = `"delayLevels":"1s 2h","deleteWhen":"02;14","diskMaxUsedPercent":80,` +
	`"consumeQueueExt":true,"disableIndex":true,"indexTags":true,"replicated":true,"commitLogFileBytes":4096,` +
	`"consumeQueueFileBytes":20,"consumeQueueExtFileBytes":8192,"indexSlots":5,"indexItems":7}`

// loadFrom writes content to the file with the given name, and returns what loading it gives.
func (f configFormat) loadFrom(t *testing.T, l Layout, name string, content []byte) (string, error) {
	stray(t, l.configFile(name), content)
	v, err := f.load(l)
	return fmt.Sprint(v), err
}

func TestConfigFiles_KeepTheirFormatAndReadTheOldOne(t *testing.T) {
	for name, f := range configFormats {
		l := Layout(dirtest.Scratch(t))
		saveErr := f.save(l)
		saved, err := os.ReadFile(l.configFile(name))
		if string(saved) != f.golden+"\n" {
			t.Errorf("%s: saved %s (%v, %v), want %s", name, saved, saveErr, err, f.golden)
		}
		want, _ := f.load(l)
		if got, err := f.loadFrom(t, l, name, []byte(f.old)); err != nil || got != fmt.Sprint(want) {
			t.Errorf("%s without a checksum: got %s, %v; want %v", name, got, err, want)
		}
	}
}

func TestConfigFiles_ReportEveryChangedBit(t *testing.T) {
	for name, f := range configFormats {
		l := Layout(dirtest.Scratch(t))
		content := []byte(f.golden + "\n")
		want, err := f.loadFrom(t, l, name, content)
		if err != nil {
			t.Fatal(err)
		}
		for bit := range 8 * len(content) {
			content[bit/8] ^= 1 << (bit % 8)
			got, err := f.loadFrom(t, l, name, content)
			// RocketMQ's file may have unknown members, so the name of the checksum may change unnoticed.
			harmless := name == "delayOffset.json" && err == nil && got == want
			if text := fmt.Sprint(err); !harmless && !(strings.Contains(text, name) && strings.Contains(text, "remove it")) {
				t.Errorf("%q: got %s, %v; want an error with the file's name and a way out", content, got, err)
			}
			content[bit/8] ^= 1 << (bit % 8)
		}
	}
}

func TestConfigFiles_AcceptAnEditWithoutTheChecksum(t *testing.T) {
	for name, f := range configFormats {
		l := Layout(dirtest.Scratch(t))
		want, _ := f.loadFrom(t, l, name, []byte(f.golden))
		if got, err := f.loadFrom(t, l, name, []byte("{"+f.golden[checksumBytes:])); err != nil || got != want {
			t.Errorf("%s: got %s, %v; want %s", name, got, err, want)
		}
		if !HasNoChecksum(l.configFile(name)) {
			t.Errorf("%s counts as checked", name)
		}
	}
}
