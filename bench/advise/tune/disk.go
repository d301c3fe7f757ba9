package tune

import (
	"fmt"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/result"
)

// speedUp is how many times faster the faster disk is. That is enough to show in a single run.
const speedUp = 4

func isDisk(l compare.Limit) bool {
	return l.Resource == compare.DiskRequests || l.Resource == compare.DiskThroughput
}

// faster returns the description of an emulated disk with speedUp times the requests and bytes of
// the given one. For the real disk, whose model is nil, it starts from the most that the disk did in
// one of the steps. A run exhausts only one of the two limits, so it assumes at least those of a
// default cloud volume.
func faster(model *result.DiskModel, steps []result.Step) string {
	if model == nil {
		model = &result.DiskModel{IOPS: 3000, BytesPerSecond: 125 << 20, Latency: 100 * time.Microsecond, FileSystem: "ext4"}
		for _, s := range steps {
			if u := s.Usage; u.Elapsed > 0 {
				model.IOPS = max(model.IOPS, float64(u.Reads+u.Writes)/u.Elapsed.Seconds())
				model.BytesPerSecond = max(model.BytesPerSecond, float64(u.ReadBytes+u.WrittenBytes)/u.Elapsed.Seconds())
			}
		}
	}
	text := fmt.Sprintf("rate=%.0fMiB/s,latency=%s", speedUp*model.BytesPerSecond/(1<<20), model.Latency)
	if model.IOPS > 0 {
		text = fmt.Sprintf("iops=%.0f,%s", speedUp*model.IOPS, text)
	}
	if model.Seek > 0 {
		text += ",seek=" + (model.Seek / speedUp).String()
	}
	if model.FileSystem != "ext4" {
		text += ",fs=" + model.FileSystem
	}
	return text
}
