package pressure

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// fsyncStorm repeatedly writes and syncs small blocks, like a database that shares the disk with
// the store.
type fsyncStorm struct {
	perSecond float64 // 0 means as fast as possible
	file      *os.File
	*loop

	// Only the writing goroutine accesses these fields until it has exited.
	syncs           int64
	waited, longest time.Duration
}

const (
	syncBlock   = 4 << 10
	syncSpan    = 1 << 20 // size of the file, which is overwritten cyclically
	maxSyncRate = 1e6
)

func parseFsyncStorm(argument string) (source, error) {
	if argument == "max" {
		return fsyncStorm{}, nil
	}
	rate, ok := strings.CutSuffix(argument, "/s")
	n, err := strconv.ParseFloat(rate, 64)
	if err != nil || !ok || !(n > 0 && n <= maxSyncRate) {
		return nil, errors.New("a rate such as 100/s, or max")
	}
	return fsyncStorm{perSecond: n}, nil
}

func (fsyncStorm) missing(Env) string { return "" }

func (p fsyncStorm) start(_ context.Context, env Env) (_ running, err error) {
	if p.file, err = unlinkedFile(env.Dir); err != nil {
		return nil, err
	}
	p.loop = newLoop()
	p.run(p.sync)
	return &p, nil
}

// sync writes and syncs one block, and then further ones until the loop is stopped.
func (r *fsyncStorm) sync() {
	block := make([]byte, syncBlock)
	for n := int64(0); n == 0 || r.pause(r.wait(n)); n++ {
		block[0] = byte(n)
		start := time.Now()
		_, err := r.file.WriteAt(block, n*syncBlock%syncSpan)
		if err == nil {
			err = r.file.Sync()
		}
		took := time.Since(start)
		if err != nil {
			r.fail(err)
			continue
		}
		r.syncs++
		r.waited += took
		r.longest = max(r.longest, took)
	}
}

// wait returns the time remaining until write number n is due.
func (r *fsyncStorm) wait(n int64) time.Duration {
	if r.perSecond == 0 {
		return 0
	}
	return time.Duration(float64(n)/r.perSecond*float64(time.Second)) - time.Since(r.begun)
}

func (r *fsyncStorm) stop() (Report, error) {
	took := r.end()
	asked := "as many as possible"
	if r.perSecond > 0 {
		asked = fmt.Sprintf("%.6g per second", r.perSecond)
	}
	mean := r.waited / time.Duration(max(r.syncs, 1))
	return Report{
		Did: fmt.Sprintf("wrote and synced %d blocks of 4 KiB in %.1f s, or %.1f per second (requested: %s); mean latency %v, maximum %v",
			r.syncs, took.Seconds(), float64(r.syncs)/took.Seconds(), asked, mean.Round(time.Microsecond), r.longest.Round(time.Microsecond)),
		Values: map[string]float64{
			"syncs": float64(r.syncs), "perSecond": float64(r.syncs) / took.Seconds(),
			"meanMs": float64(mean) / 1e6, "maxMs": float64(r.longest) / 1e6, "seconds": took.Seconds(),
		},
		Notes: r.notes(),
	}, r.file.Close()
}
