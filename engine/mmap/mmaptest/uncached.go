package mmaptest

import (
	"os"

	"commitlab/engine/mmap"
)

// Uncached returns a mapper that is like m, except that it reports no page as being in memory. A
// store then reads as it does from the disk.
func Uncached(m mmap.Mapper) mmap.Mapper { return uncachedMapper{m} }

type uncachedMapper struct{ mmap.Mapper }

func (m uncachedMapper) Map(f *os.File, length int64, p mmap.Prot) (mmap.Region, error) {
	region, err := m.Mapper.Map(f, length, p)
	if err != nil {
		return nil, err
	}
	return uncachedRegion{region}, nil
}

type uncachedRegion struct{ mmap.Region }

func (uncachedRegion) Resident(int64, int64) (bool, error) { return false, nil }
