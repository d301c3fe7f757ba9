package scenario

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"commitlab/engine"
)

// busyFor is a fake store that rejects a given number of puts as busy and then returns err.
type busyFor struct {
	rejections, tries int
	err               error
}

func (b *busyFor) put() (engine.PutResult, error) {
	if b.tries++; b.tries <= b.rejections {
		return engine.PutResult{}, fmt.Errorf("put: %w", engine.ErrPageCacheBusy)
	}
	return engine.PutResult{PhysicalOffset: 7}, b.err
}

// A brief disk stall while a store is being filled must not fail the run.
func TestSetupRetry_OutlastsABusyPageCache(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, rejections := range []int{0, 1, 100} {
			s := &busyFor{rejections: rejections}
			start := time.Now()
			r, err := busyRetry.put(t.Context(), s.put)
			if err != nil || r.PhysicalOffset != 7 || s.tries != rejections+1 {
				t.Errorf("%d rejections: offset %d, error %v after %d attempts; want 7 after %d", rejections, r.PhysicalOffset, err, s.tries, rejections+1)
			}
			if waited, want := time.Since(start), time.Duration(rejections)*busyRetry.pause; waited != want {
				t.Errorf("%d rejections: waited %v, want %v", rejections, waited, want)
			}
		}
	})
}

func TestSetupRetry_GivesUpAfterItsTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &busyFor{rejections: 1 << 30}
		start := time.Now()
		_, err := busyRetry.put(t.Context(), s.put)
		if waited := time.Since(start); waited != busyRetry.timeout {
			t.Errorf("gave up after %v, want %v", waited, busyRetry.timeout)
		}
		if !errors.Is(err, engine.ErrPageCacheBusy) || !strings.Contains(err.Error(), "waited 30s") || !strings.Contains(err.Error(), fmt.Sprintf("in %d attempts", s.tries)) {
			t.Errorf("got %v, want the store's error with the time waited and the number of attempts", err)
		}
	})
}

func TestSetupRetry_StopsOnOtherErrorsAndCancellation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		full := errors.New("disk is full")
		s := &busyFor{rejections: 3, err: full}
		if _, err := busyRetry.put(t.Context(), s.put); !errors.Is(err, full) || s.tries != 4 {
			t.Errorf("got %v after %d attempts, want the store's other error without a retry", err, s.tries)
		}

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := busyRetry.put(ctx, (&busyFor{rejections: 1 << 30}).put)
		if !errors.Is(err, context.DeadlineExceeded) || !errors.Is(err, engine.ErrPageCacheBusy) || !strings.Contains(err.Error(), "waited 1s") {
			t.Errorf("after cancellation: got %v, want the errors of the context and the store, with the time waited", err)
		}
	})
}
