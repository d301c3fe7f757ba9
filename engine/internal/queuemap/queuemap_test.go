package queuemap

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
)

// Random operations on a Map give the same results as on a Go map, even when queues collide in
// its cache.
func TestMap_BehavesLikeAMap(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var m Map[int]
	want := make(map[Key]int)
	for n := range 100_000 {
		key := Key{fmt.Sprint("topic", random.IntN(30)), int32(random.IntN(100)) - 10}
		if random.IntN(50) == 0 {
			key.Topic = ""
		}
		if n%5000 == 4999 {
			m.DropTopic(key.Topic)
			maps.DeleteFunc(want, func(k Key, _ int) bool { return k.Topic == key.Topic })
		}
		value := m.GetOrAdd(key.Topic, key.ID)
		if random.IntN(2) == 0 {
			value = m.GetOrAddBytes([]byte(key.Topic), key.ID)
		}
		if *value != want[key] {
			t.Fatalf("call %d: %v has %d, want %d", n, key, *value, want[key])
		}
		*value, want[key] = n, n
	}
	if got := maps.Collect(m.All()); !maps.Equal(got, want) {
		t.Errorf("holds %d queues, want %d", len(got), len(want))
	}
}

func TestMap_VisitsOnlyTheQueuesOfOneTopic(t *testing.T) {
	var m Map[int]
	*m.GetOrAdd("a", 9) = 1
	m.DropTopic("a")
	for id := range int32(3) {
		*m.GetOrAdd("a", id) = int(id) + 10
		*m.GetOrAdd("b", id) = 1
	}
	m.all[Key{"b", 0}] = nil // a visit would panic
	if got, want := maps.Collect(m.Topic("a")), map[int32]int{0: 10, 1: 11, 2: 12}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestMap_AllocatesOnlyForNewQueues(t *testing.T) {
	var m Map[int64]
	topics := make([][]byte, 50)
	for i := range topics {
		topics[i] = fmt.Append(nil, "a topic with a name of some length ", i)
	}
	all := func() {
		for _, topic := range topics {
			for id := range int32(20) {
				*m.GetOrAddBytes(topic, id)++
			}
		}
	}
	// The first call does not count.
	if n := testing.AllocsPerRun(10, all); n != 0 || len(m.all) != 1000 {
		t.Errorf("%v allocations, %d queues", n, len(m.all))
	}
}

func BenchmarkMap(b *testing.B) {
	for _, queues := range []int{1, 8, 100, 5000} {
		b.Run(fmt.Sprint("queues=", queues), func(b *testing.B) {
			var m Map[int64]
			topics := make([][]byte, 50)
			for i := range topics {
				topics[i] = fmt.Append(nil, "topic", i)
			}
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				n := i % queues
				*m.GetOrAddBytes(topics[n/100], int32(n%100))++
			}
		})
	}
}
