package mmap

import "testing"

func TestMemory_IsKnown(t *testing.T) {
	if bytes, source := Memory(); bytes <= 0 || source == "" {
		t.Errorf("this process: %d by %q", bytes, source)
	}
}
