package engine

import (
	"errors"
	"slices"
	"time"

	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/service"
)

const (
	// deliveryInterval bounds how late a delayed message arrives.
	deliveryInterval = 20 * time.Millisecond
	// reaperNice is the priority of the reaper: no caller waits for it.
	reaperNice = 10
)

// wakers wake those services that are constructed with what wakes them.
type wakers struct{ reaper, index, checkpoint *service.Waker }

func newWakers() wakers {
	return wakers{reaper: service.NewWaker(), index: service.NewWaker(), checkpoint: service.NewWaker()}
}

// A duty is a background job of the store.
type job struct {
	on     bool          // the options want it
	loop   *service.Loop // nil for the log, which has several of its own
	start  func()        // in place of the loop's
	finish func() error  // is called once the loop has stopped; may be nil
}

// services is the table of all duties. They start in its order and stop in reverse, so
// that each stops before those that it relies on: no message is put any more when the
// log stops, and the dispatcher follows a stopped log to its end. Queues and index are
// made durable after the log, and the checkpoint is saved after them.
type services []job

// newServices returns the table for a store that is loaded.
func newServices(s *Store) services {
	onError := service.WarnOnce(s.opt.Logger)
	loop := func(svc service.Service, o service.Options) *service.Loop {
		o.OnError, o.OnStep = onError, s.opt.stepObserver()
		return service.New(svc, o)
	}
	every := func(interval time.Duration) service.Options { return service.Options{Interval: interval} }
	dispatching := s.dispatch != nil
	return services{
		{on: true, loop: loop(s.reaper, service.Options{Interval: time.Second, Nice: reaperNice, Waker: s.wakers.reaper})},
		{on: true, loop: loop(s.checkpoint, service.Options{Interval: checkpointInterval, Waker: s.wakers.checkpoint}), finish: s.checkpoint.finish},
		{on: s.index != nil, loop: loop(s.index, service.Options{Interval: time.Second, Waker: s.wakers.index}), finish: s.finishIndex},
		{on: dispatching, loop: loop(s.queueFlush, every(s.opt.FlushIntervalConsumeQueue)), finish: s.queueFlush.SyncAll},
		{on: dispatching, loop: loop(s.dispatch, service.Options{Interval: dispatch.Interval, Nap: dispatch.Nap}), finish: s.dispatch.Finish},
		{on: dispatching, loop: loop(s.lagWatch, every(lagInterval))},
		{on: true, start: s.log.Start, finish: s.log.Stop},
		{on: dispatching && !s.opt.manual, loop: loop(s.delivery, every(deliveryInterval)), finish: s.delivery.Finish},
		{on: true, loop: loop(s.disk, every(s.opt.CleanInterval))},
		{on: true, loop: loop(s.cleaner, every(s.cleaner.tick())), finish: s.cleaner.end},
	}
}

// start begins all duties.
func (v services) start() {
	for _, d := range v {
		switch {
		case !d.on:
		case d.loop != nil:
			d.loop.Start()
		default:
			d.start()
		}
	}
}

// stop ends all duties, the last first, and returns what could not be finished.
func (v services) stop() error {
	var errs []error
	for _, d := range slices.Backward(v) {
		if !d.on {
			continue
		}
		if d.loop != nil {
			d.loop.Stop()
		}
		if d.finish != nil {
			errs = append(errs, d.finish())
		}
	}
	return errors.Join(errs...)
}
