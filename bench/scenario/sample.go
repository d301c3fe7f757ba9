package scenario

// sampleSize is the maximum number of operations per worker that Verify checks. It must be even, so
// that dropping every second item keeps the sample evenly spaced.
const sampleSize = 256

// A sample keeps every stride-th item of a stream. When it is full, it drops every second item and
// doubles the stride, so it always spans the whole run evenly. Offering an item never allocates. A
// sample must be used by only one goroutine at a time.
type sample[T any] struct {
	kept   []T
	seen   uint64
	stride uint64 // a power of two
}

func newSample[T any]() sample[T] {
	return sample[T]{kept: make([]T, 0, sampleSize), stride: 1}
}

// offer passes the next item of the stream to the sample, which keeps every stride-th one.
func (s *sample[T]) offer(item T) {
	n := s.seen
	s.seen++
	if n&(s.stride-1) != 0 {
		return
	}
	if len(s.kept) == cap(s.kept) {
		for i := range len(s.kept) / 2 {
			s.kept[i] = s.kept[2*i]
		}
		s.kept = s.kept[:len(s.kept)/2]
		s.stride *= 2
	}
	s.kept = append(s.kept, item)
}
