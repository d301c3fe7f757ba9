package storedir

import (
	"encoding/binary"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// stray writes one file into a store directory.
func stray(t *testing.T, path string, content []byte) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, content, 0o644)); err != nil {
		t.Fatal(err)
	}
}

// Any checkpoint file must either be rejected and left unchanged, or be read identically by
// OpenCheckpoint and ReadCheckpoint and survive being saved.
func FuzzCheckpoint(f *testing.F) {
	f.Add([]byte{})
	f.Add(make([]byte, checkpointBytes))
	f.Add(make([]byte, minCheckpointBytes-1))
	f.Add(binary.BigEndian.AppendUint64(make([]byte, minCheckpointBytes-8), 1<<63))
	f.Fuzz(func(t *testing.T, content []byte) {
		l := Layout(t.TempDir())
		stray(t, l.CheckpointPath(), content)
		read, readErr := l.ReadCheckpoint()
		file, c, err := l.OpenCheckpoint()
		if (err == nil) != (readErr == nil) || c != read {
			t.Fatalf("opened %+v (%v), read %+v (%v)", c, err, read, readErr)
		}
		if err != nil {
			if after, err := os.ReadFile(l.CheckpointPath()); err != nil || string(after) != string(content) {
				t.Fatalf("rejected, but changed to %d bytes (%v)", len(after), err)
			}
			return
		}
		if err := errors.Join(file.Save(c), file.Close()); err != nil {
			t.Fatal(err)
		}
		after, err := os.ReadFile(l.CheckpointPath())
		n := min(len(content), minCheckpointBytes)
		if err != nil || len(after) < checkpointBytes || string(after[:n]) != string(content[:n]) {
			t.Fatalf("%d bytes were saved (%v), and not what was read", len(after), err)
		}
		if again, err := l.ReadCheckpoint(); err != nil || again != c {
			t.Fatalf("saved %+v, read %+v (%v)", c, again, err)
		}
	})
}

// Any delay offset file and backup must either fail to load or survive being saved and loaded
// again.
func FuzzDelayOffsets(f *testing.F) {
	f.Add([]byte(`{"offsetTable":{1:3,2:5}}`), []byte(nil))
	f.Add([]byte("{\n\t\"dataVersion\":{\"counter\":2},\n\t\"offsetTable\":{\"1\":3 , 18 : -5}\n}"), []byte(nil))
	f.Add([]byte(`{"offsetTable":{1:`), []byte(`{"offsetTable":{"1":4}}`))
	f.Add([]byte(`{"offsetTable":{"x,1:2":3}}`), []byte(`{"offsetTable":{1:99999999999999999999}}`))
	f.Add([]byte(`null`), []byte(`{}`))
	f.Fuzz(func(t *testing.T, content, backup []byte) {
		l := Layout(t.TempDir())
		stray(t, l.DelayOffsetsPath(), content)
		stray(t, l.DelayOffsetsPath()+".bak", backup)
		offsets, err := l.LoadDelayOffsets()
		if err != nil {
			return
		}
		if err := l.SaveDelayOffsets(offsets, 1, 2); err != nil {
			t.Fatal(err)
		}
		if again, err := l.LoadDelayOffsets(); err != nil || !maps.Equal(again, offsets) {
			t.Fatalf("loaded %v, then %v (%v)", offsets, again, err)
		}
	})
}

// Any skipped ranges file must either fail to load or give an ascending list that survives being
// saved.
func FuzzSkipped(f *testing.F) {
	f.Add([]byte(`{"ranges":[{"from":0,"to":5},{"from":5,"to":9}]}`))
	f.Add([]byte(`{"ranges":[{"from":5,"to":9},{"from":0,"to":5}]}`))
	f.Add([]byte(`{"ranges":[{"from":-1,"to":9223372036854775807}]}`))
	f.Add([]byte(`{"ranges":null}`))
	f.Add([]byte(`{"ranges":[{"from":1}`))
	f.Fuzz(func(t *testing.T, content []byte) {
		l := Layout(t.TempDir())
		stray(t, l.SkippedPath(), content)
		ranges, err := l.LoadSkipped()
		if err != nil {
			return
		}
		end := int64(0)
		for _, r := range ranges {
			if r.From < end || r.To <= r.From {
				t.Fatalf("accepted %v", ranges)
			}
			end = r.To
		}
		if err := l.SaveSkipped(ranges); err != nil {
			t.Fatal(err)
		}
		if again, err := l.LoadSkipped(); err != nil || !slices.Equal(again, ranges) {
			t.Fatalf("loaded %v, then %v (%v)", ranges, again, err)
		}
	})
}

// The abort marker can be detected, set and cleared regardless of its contents.
func FuzzAbortMarker(f *testing.F) {
	f.Add([]byte{})
	f.Add([]byte("4711"))
	f.Add([]byte{0xFF, 0, '\n'})
	f.Fuzz(func(t *testing.T, content []byte) {
		l := Layout(t.TempDir())
		stray(t, l.AbortPath(), content)
		marker := l.AbortMarker()
		for i, step := range []func() error{func() error { return nil }, marker.Set, marker.Clear} {
			if err := step(); err != nil {
				t.Fatal(err)
			}
			if there, err := marker.Present(); err != nil || there != (i < 2) {
				t.Fatalf("step %d: present %v (%v)", i, there, err)
			}
		}
	})
}

// Any deleted topics file must either fail to load or survive being saved and loaded again.
func FuzzDeletedTopics(f *testing.F) {
	f.Add([]byte(`{"topics":{"t":{"before":100,"next":{"0":5,"3":7}},"主题":{"before":0,"next":null}}}`))
	f.Add([]byte(`{"topics":{"":{"before":-1,"next":{"-1":-9223372036854775808}}}}`))
	f.Add([]byte(`{"topics":{"t":{"next":{"99999999999":1}}}}`))
	f.Add([]byte(`{"topics":null}`))
	f.Add([]byte(`{"topics":{"t":{"before":1}}}` + "\n" + `{"topics":{"t":{"before":2}}}` + "\n" + `{"topics":{"u`))
	f.Add([]byte(`{"topics":{"t":{}`))
	f.Fuzz(func(t *testing.T, content []byte) {
		l := Layout(t.TempDir())
		stray(t, l.DeletedTopicsPath(), content)
		topics, err := l.LoadDeletedTopics()
		if err != nil {
			return
		}
		if err := l.SaveDeletedTopics(topics); err != nil {
			t.Fatal(err)
		}
		again, err := l.LoadDeletedTopics()
		if err != nil || len(again) != len(topics) {
			t.Fatalf("loaded %v, then %v (%v)", topics, again, err)
		}
		for name, want := range topics {
			got := again[name]
			if got.Before != want.Before || !slices.Equal(got.Next, want.Next) {
				t.Errorf("topic %q: %+v, then %+v", name, want, got)
			}
		}
	})
}

// Any file of queue ends must either fail to load or survive being saved and loaded again.
func FuzzQueueEnds(f *testing.F) {
	const golden = `[{"topic":"t","queue":3,"next":7,"logEnd":4096}]`
	f.Add(golden)
	f.Add(`[{"topic":"t","next":-1}]`)
	f.Add(`[{"topic":`)
	f.Fuzz(func(t *testing.T, content string) {
		l := Layout(t.TempDir())
		stray(t, l.QueueEndsPath(), []byte(content))
		ends, err := l.LoadQueueEnds()
		if content == golden && !slices.Equal(ends, []QueueEnd{{"t", 3, 7, 4096}}) {
			t.Fatalf("loaded %v (%v)", ends, err)
		}
		if err := l.SaveQueueEnds(ends); err != nil {
			t.Fatal(err)
		}
		if again, err := l.LoadQueueEnds(); err != nil || !slices.Equal(again, ends) {
			t.Fatalf("loaded %v, then %v (%v)", ends, again, err)
		}
	})
}

// Any file of positions must either fail to load or survive being saved and loaded again.
func FuzzConsumers(f *testing.F) {
	golden := configFormats["consumers.json"].golden
	f.Add(golden)
	f.Add(golden[:len(golden)-9])
	f.Add(`{"positions":[{"name":"\ud800","next":-2}]}`)
	f.Fuzz(func(t *testing.T, content string) {
		l := Layout(t.TempDir())
		stray(t, l.ConsumersPath(), []byte(content))
		positions, err := l.LoadConsumers()
		if err != nil {
			return
		}
		if err := l.SaveConsumers(positions); err != nil {
			t.Fatal(err)
		}
		if again, err := l.LoadConsumers(); err != nil || !slices.Equal(again, positions) {
			t.Fatalf("loaded %v, then %v (%v)", positions, again, err)
		}
	})
}

// Any file of remembered options must either fail to load or survive being saved and loaded again.
func FuzzOptions(f *testing.F) {
	golden := configFormats[optionsFile].golden
	f.Add(golden)
	f.Add(golden[:len(golden)-9])
	f.Add(`{"delayLevels":"\ud800","indexSlots":-1}`)
	f.Add(`{}`)
	f.Fuzz(func(t *testing.T, content string) {
		l := Layout(t.TempDir())
		stray(t, l.configFile(optionsFile), []byte(content))
		options, err := l.LoadOptions()
		if err != nil {
			return
		}
		if err := l.SaveOptions(options); err != nil {
			t.Fatal(err)
		}
		if again, err := l.LoadOptions(); err != nil || again != options {
			t.Fatalf("loaded %+v, then %+v (%v)", options, again, err)
		}
	})
}
