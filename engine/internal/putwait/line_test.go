package putwait

import (
	"testing"
	"testing/synctest"
)

func TestLine_ReservationEndsAlthoughTheLineNeverEmpties(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := NewLine()
		join := func(done <-chan struct{}) {
			go l.Join(done)
			synctest.Wait()
		}
		const covered = 3
		for range covered {
			join(t.Context().Done())
		}
		impatient := make(chan struct{})
		join(impatient)
		l.Reserve()
		close(impatient)
		for served := range 2 * covered {
			if got, want := l.Reserved(), served < covered; got != want {
				t.Errorf("after %d were served: reserved is %v, want %v", served, got, want)
			}
			join(t.Context().Done())
			l.Leave()
			synctest.Wait()
		}
	})
}
