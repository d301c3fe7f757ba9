package workload

import (
	"reflect"
	"slices"
	"testing"
)

func TestDraw_CoversItsRangesAndDependsOnlyOnTheSeed(t *testing.T) {
	values := map[string][]float64{}
	for seed := range uint64(2000) {
		s, err := Draw(seed)
		if again, _ := Draw(seed); err != nil || !reflect.DeepEqual(s, again) {
			t.Fatalf("seed %d: %v; got %+v and then %+v", seed, err, s, again)
		}
		for name, value := range map[string]float64{
			"body KiB":       s.BodySizes.Mean() / 1024,
			"queues":         float64(s.Topics * s.QueuesPerTopic),
			"skew":           s.Skew,
			"memory MiB":     float64(s.Memory >> 20),
			"lagging topics": float64(s.Groups[1].Topics) / float64(s.Topics),
		} {
			values[name] = append(values[name], value)
		}
		if s.Sync != (seed%2 == 1) {
			t.Errorf("seed %d: sync is %v", seed, s.Sync)
		}
	}
	want := map[string][2]float64{
		"body KiB":       {0.125, 64},
		"queues":         {16, 4096},
		"skew":           {0, 1},
		"memory MiB":     {192, 512},
		"lagging topics": {1.0 / 16, 1},
	}
	for name := range want {
		low, high := slices.Min(values[name]), slices.Max(values[name])
		if low != want[name][0] || high > want[name][1] || high < 0.95*want[name][1] {
			t.Errorf("%s: got %v to %v, want %v", name, low, high, want[name])
		}
	}
}
