package engine

import (
	"slices"
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/service"
	"commitlab/engine/internal/testhook"
)

// init gives tests in other packages access to the unexported options and parts of a store.
func init() {
	testhook.Hidden = func(options any) testhook.Fields {
		o := options.(*Options)
		return testhook.Fields{
			Mapper:          &o.mapper,
			Disk:            &o.disk,
			DiskUsage:       &o.diskUsage,
			MapCountLimit:   &o.mapCountLimit,
			HeldLoops:       &o.heldLoops,
			RecoveryWorkers: &o.recoveryWorkers,
		}
	}
	testhook.PartsOf = func(store any) testhook.Parts {
		s := store.(*Store)
		return testhook.Parts{
			Dir:           s.dir,
			Log:           s.log,
			Queues:        s.queues,
			QueueFlusher:  s.queueFlusher,
			Index:         s.index,
			Dispatcher:    s.dispatch,
			Waiters:       s.waiters,
			Delivery:      s.delivery,
			Checkpointer:  s.checkpoint,
			Cleaner:       s.cleaner,
			Admission:     s.admission,
			DiskWatch:     s.diskWatch,
			Reaper:        s.reaper,
			UntilDelivery: s.idleUntilDelivery,
			LogOptions:    func() commitlog.Options { return s.opt.logOptions(s.optionalCalls, s.reaper) },
			Loop: func(name string) *service.Loop {
				for _, j := range s.services {
					if j.loop.Name() == name {
						return j.loop
					}
				}
				panic("engine: no service " + name)
			},
			Restart: func(stopped *service.Loop) {
				i := slices.IndexFunc(s.services, func(j job) bool { return j.loop == stopped })
				s.services[i] = newServices(s.services[i:i+1], s.opt.Logger)[0]
				s.services[i].loop.Start()
			},
			SetPutTimeouts: func(timeout time.Duration) {
				s.writer.AppendTimeout = timeout
				s.writer.FlushTimeout = timeout
			},
			SetReadLimits: func(l testhook.ReadLimits) {
				s.readLimits.entriesToExamine = l.FilterEntries
				s.readLimits.cached = batchLimit{l.CachedMessages, l.CachedBytes}
				s.readLimits.cold = batchLimit{l.ColdMessages, l.ColdBytes}
			},
		}
	}
}
