package compare

import (
	"fmt"
	"slices"

	"commitlab/bench/result"
)

// joinShards checks that, if any result is a shard, all results are distinct shards of the same
// study and were made by the same build of loadgen. Missing shards are recorded as a problem.
//
// Shards need no further merging. Their blocks are numbered as in the complete study, and runs are
// compared only within a block, which always runs on one machine.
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
			return fmt.Errorf("%s is not a shard of the study in %s: the study definition, its cells or the loadgen build differ", b.studyPaths[i], b.studyPaths[first])
		case paths[s.Shard.Number] != "":
			return fmt.Errorf("%s and %s are both shard %s, so the same blocks would be counted twice; specify only one of them", paths[s.Shard.Number], b.studyPaths[i], s.Shard)
		}
		paths[s.Shard.Number] = b.studyPaths[i]
	}
	for _, c := range b.order {
		for _, r := range c.Runs {
			if !slices.Contains(b.studyPaths, r.Block.Study) {
				return fmt.Errorf("%s is not a shard of the study in %s: it is a single run", r.Dir, b.studyPaths[first])
			}
		}
	}
	if of := studies[first].Shard.Of; len(paths) < of {
		b.problem("%d of %d shards of the study %s are missing", of-len(paths), of, studies[first].Name)
	}
	return nil
}
