package engine

import "commitlab/engine/internal/testhook"

func init() {
	testhook.Hidden = func(options any) testhook.Fields {
		o := options.(*Options)
		return testhook.Fields{
			Mapper:             &o.mapper,
			Disk:               &o.disk,
			Manual:             &o.manual,
			DisablePreallocate: &o.disablePreallocate,
		}
	}
}
