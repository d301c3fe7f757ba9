package engine

import (
	"errors"
	"log/slog"
	"slices"
	"time"

	"commitlab/engine/internal/consumer"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/service"
)

const (
	// deliveryInterval is the shortest time between two checks for delayed messages that are due.
	deliveryInterval = 20 * time.Millisecond
	// reaperNice is the nice value of the thread that unmaps deleted files. It can run at low
	// priority because nothing waits for it until space runs short.
	reaperNice = 10
)

// A job is one background activity of the store: a service, and the loop that runs it.
type job struct {
	service  service.Service
	disabled bool // by the options

	// These say when and how the loop runs; see service.Options.
	interval   time.Duration
	idle       func() time.Duration
	waker      *service.Waker
	nice       int
	beforeStep func()

	beforeStop func() error // may be nil
	afterStop  func() error // may be nil

	loop *service.Loop // set by newServices
}

// jobs returns the table of the store's background jobs. They start in this order and stop in
// reverse, so each job stops before the jobs that it depends on. Delivery of delayed messages stops
// before the commit log does. The dispatcher then processes the rest of the log, the queues and the
// index are flushed, and finally the checkpoint is saved.
func (s *Store) jobs() []job {
	queueSyncer := s.newQueueSyncer()
	log := s.log.Services()
	return []job{
		{ // frees deleted files
			service:  s.reaper,
			interval: time.Hour,
			waker:    s.wakers.reaper,
			nice:     reaperNice,
		},
		{ // saves the checkpoint
			service:   s.checkpoint,
			waker:     s.wakers.checkpoint,
			afterStop: s.checkpoint.Update,
		},
		{ // maintains and syncs the index files
			service:   s.index,
			disabled:  s.index == nil,
			waker:     s.wakers.index,
			afterStop: s.finishIndex,
		},
		{ // syncs the consume queues
			service:   queueSyncer,
			interval:  time.Millisecond,
			idle:      queueSyncer.Idle,
			waker:     s.wakers.queues,
			afterStop: s.finishQueues,
		},
		{ // saves the positions of consumers
			service:   s.positions,
			interval:  consumer.RetryInterval,
			idle:      s.positions.Idle,
			afterStop: s.positions.Finish,
		},
		{ // adds new records to the queues and the index
			service:   s.dispatch,
			interval:  dispatch.RetryInterval,
			idle:      s.dispatch.Idle,
			waker:     s.wakers.dispatch,
			afterStop: s.dispatch.Finish,
		},
		{ // creates the next log file
			service:    log.Prealloc.Service,
			waker:      log.Prealloc.Waker,
			beforeStop: s.log.StopPrealloc,
			afterStop:  s.log.Finish,
		},
		{ // faults pages in ahead of the writer
			service:  log.Window.Service,
			disabled: log.Window.Service == nil,
			waker:    log.Window.Waker,
		},
		{ // writes the transient buffers to the log file
			service:  log.Commit.Service,
			disabled: log.Commit.Service == nil,
			interval: s.opt.CommitInterval,
			idle:     log.Commit.Idle,
			waker:    log.Commit.Waker,
		},
		{ // syncs the log
			service:    log.Flush.Service,
			interval:   time.Millisecond,
			idle:       log.Flush.Idle,
			waker:      log.Flush.Waker,
			beforeStop: s.rejectAppends,
		},
		{ // writes new data back, and tells the kernel which data is old
			service:  s.log.PageCache(s.dispatch.NextOffset),
			disabled: !s.opt.managesPageCache(),
			waker:    s.wakers.pageCache,
		},
		{ // delivers delayed messages
			service:    s.delivery,
			interval:   deliveryInterval,
			idle:       s.idleUntilDelivery,
			waker:      s.wakers.delivery,
			beforeStep: s.waitWhileOverloaded,
			afterStop:  s.delivery.Finish,
		},
		{ // measures disk usage and dispatch lag, and writes what Open had no room for
			service:    watch{s.diskWatch, dispatch.NewLagWatch(s.dispatch, s.opt.Logger)},
			interval:   min(s.opt.CleanInterval, dispatch.LagWarning),
			beforeStep: func() { s.retryInUseMarker(); s.saveMemory() },
			afterStop:  func() error { s.saveMemory(); return nil },
		},
		{ // deletes old files
			service:   s.cleaner,
			interval:  s.cleaner.Tick(),
			idle:      s.cleaner.Idle,
			waker:     s.wakers.cleaner,
			afterStop: s.cleaner.End,
		},
	}
}

// watch is the service that notices what the cleaner and the dispatcher cannot report while they
// hang: a full disk, and dispatch lag.
type watch struct {
	disk *retention.DiskWatch
	lag  *dispatch.LagWatch
}

func (watch) Name() string { return "watch" }

func (w watch) Step(now time.Time) (int, error) {
	err := w.disk.Check()
	w.lag.Check(now)
	return 0, err
}

// services lists the enabled jobs of a store.
type services []job

// newServices gives each enabled job a loop, which logs its errors to logger.
func newServices(jobs []job, logger *slog.Logger) (enabled services) {
	onError := service.WarnOnce(logger)
	for _, j := range jobs {
		if j.disabled {
			continue
		}
		j.loop = service.New(j.service, service.Options{
			Interval:   j.interval,
			Idle:       j.idle,
			Waker:      j.waker,
			Nice:       j.nice,
			BeforeStep: j.beforeStep,
			OnError:    onError,
		})
		enabled = append(enabled, j)
	}
	return enabled
}

// start starts all loops except those named in held.
func (jobs services) start(held []string) {
	for _, j := range jobs {
		if !slices.Contains(held, j.loop.Name()) {
			j.loop.Start()
		}
	}
}

// stop stops all jobs in reverse order and returns the errors of beforeStop and afterStop.
func (jobs services) stop() error {
	var errs []error
	for _, j := range slices.Backward(jobs) {
		if j.beforeStop != nil {
			errs = append(errs, j.beforeStop())
		}
		j.loop.Stop()
		if j.afterStop != nil {
			errs = append(errs, j.afterStop())
		}
	}
	return errors.Join(errs...)
}

// wakers holds the handles through which other components wake the background services.
// The handles are created separately, because those components are constructed before the services.
type wakers struct {
	reaper, index, checkpoint, dispatch, delivery, pageCache, queues, cleaner *service.Waker
}

func newWakers() wakers {
	return wakers{
		reaper:     service.NewWaker(),
		index:      service.NewWaker(),
		checkpoint: service.NewWaker(),
		dispatch:   service.NewWaker(),
		delivery:   service.NewWaker(),
		pageCache:  service.NewWaker(),
		queues:     service.NewWaker(),
		cleaner:    service.NewWaker(),
	}
}

// queuesSynced is called after a sync of the queues. It wakes the delivery and checkpoint jobs to
// save their progress too, so that a recovery can start later in the log.
func (w wakers) queuesSynced() {
	w.delivery.Wake()
	w.checkpoint.Wake()
}

// idleUntilDelivery returns how long the job that delivers delayed messages may sleep; see
// service.Options.Idle.
func (s *Store) idleUntilDelivery() time.Duration {
	if s.dispatch.NextOffset() < s.log.Appended() {
		return 0 // the undispatched records may include delayed messages
	}
	// Puts do not wake the job, so it must wake before a message that is put now can be due.
	shortestDelay := time.Duration(slices.Min(s.delayLevels)) * time.Millisecond
	return min(s.delivery.Idle(), shortestDelay)
}

// waitWhileOverloaded makes the job that delivers delayed messages wait while the store is
// overloaded. It runs before each step of that job. Waiting inside the job's puts would block
// retention, because the job then holds locks that the cleaner needs.
func (s *Store) waitWhileOverloaded() {
	// Without a deadline (nil), the wait fails only during Close or after dispatch has stopped.
	_ = s.writer.Gate.Wait(nil)
}

// rejectAppends makes all further puts fail, during Close. It always returns nil.
func (s *Store) rejectAppends() error {
	s.log.RejectAppends()
	return nil
}
