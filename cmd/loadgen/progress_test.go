package main

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// Without a terminal, status lines must appear at the given interval, unless --quiet is given.
func TestProgress_PrintsStatusLinesWithoutATerminal(t *testing.T) {
	for _, quiet := range []bool{false, true} {
		var b syncBuffer
		synctest.Test(t, func(*testing.T) {
			p := newProgress(&b, quiet, 10, time.Second)
			p.setWorkDone(0, "working")
			time.Sleep(5500 * time.Millisecond)
			p.close()
		})
		if lines := strings.Count(b.String(), "working\n"); quiet && b.String() != "" || !quiet && lines != 5 {
			t.Errorf("quiet is %t, and it printed %q", quiet, b.String())
		}
	}
}

func TestProgress_IsSilentAfterClose(t *testing.T) {
	var b syncBuffer
	synctest.Test(t, func(t *testing.T) {
		p := newProgress(&b, false, 10, time.Millisecond)
		p.printNote("begun")
		p.close()
		before := b.String()
		time.Sleep(time.Minute)
		if b.String() != before || !strings.HasPrefix(before, "begun\n") {
			t.Errorf("printed %q, after close %q", before, b.String())
		}
	})
}
