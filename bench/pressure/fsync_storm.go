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

// fsyncStorm makes small writes durable, as a database beside the log would.
type fsyncStorm struct {
	perSecond float64 // 0: as many as possible
	file      *os.File
	*loop

	// Of the goroutine until it has ended.
	syncs           int64
	waited, longest time.Duration
}

const (
	syncBlock   = 4 << 10
	syncSpan    = 1 << 20 // the blocks of its file are written again and again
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

func (r *fsyncStorm) sync() {
	block := make([]byte, syncBlock)
	for n := int64(0); r.pause(r.wait(n)); n++ {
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

// wait is how long it is until the n-th write is due.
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
		asked = fmt.Sprintf("%.6g a second", r.perSecond)
	}
	mean := r.waited / time.Duration(max(r.syncs, 1))
	return Report{
		Did: fmt.Sprintf("%d durable writes of 4 KiB in %.1f s: %.1f a second, asked for were %s; one took %v, the longest %v",
			r.syncs, took.Seconds(), float64(r.syncs)/took.Seconds(), asked, mean.Round(time.Microsecond), r.longest.Round(time.Microsecond)),
		Values: map[string]float64{
			"syncs": float64(r.syncs), "perSecond": float64(r.syncs) / took.Seconds(),
			"meanMs": float64(mean) / 1e6, "maxMs": float64(r.longest) / 1e6, "seconds": took.Seconds(),
		},
		Notes: r.notes(),
	}, r.file.Close()
}
