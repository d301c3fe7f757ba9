package compare

import (
	"fmt"
	"slices"

	"commitlab/bench/result"
)

// joinShards validates the results of a study that was split across machines with --shard. Each
// part is called a shard. If one result is a shard, all results must be different shards of the
// same study and the same loadgen build. Missing shards are recorded as a problem.
//
// The shards need no merging, because runs are compared only within a block, and a block is never
// split across machines.
func (b *builder) joinShards() error {
	studies := b.analysis.Studies
	first := slices.IndexFunc(studies, func(s result.Study) bool { return s.Shard != nil })
	if first < 0 {
		return nil
	}
	paths := map[int]string{}
	for i, s := range studies {
		switch {
		case s.Shard == nil || !s.SamePlan(studies[first]):
			return fmt.Errorf("cannot combine result %s with the partial study (shard) in %s: they must be parts of the same study, with the same plan and loadgen build", b.studyPaths[i], b.studyPaths[first])
		case paths[s.Shard.Number] != "":
			return fmt.Errorf("directories %s and %s hold the same part of the study (--shard %s), so its runs would be counted twice; specify only one of them", paths[s.Shard.Number], b.studyPaths[i], s.Shard)
		}
		paths[s.Shard.Number] = b.studyPaths[i]
	}
	for _, c := range b.order {
		for _, r := range c.Runs {
			if !slices.Contains(b.studyPaths, r.Block.Study) {
				return fmt.Errorf("cannot combine the standalone run %s with the partial study (shard) in %s; specify only the parts of that study", r.Dir, b.studyPaths[first])
			}
		}
	}
	if of := studies[first].Shard.Of; len(paths) < of {
		b.problem("%d of the %d parts (shards) of study %s are missing, so the results are incomplete", of-len(paths), of, studies[first].Name)
	}
	return nil
}
