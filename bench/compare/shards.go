package compare

import (
	"fmt"
	"slices"

	"commitlab/bench/result"
)

// joinShards returns an error if a shard of a study stands beside a result that is no other
// shard of the same study, by the same build of loadgen. Those that are missing are a problem.
//
// Note: nothing else is to be done for shards. Their blocks are numbered as in the whole
// study, and all comparisons are within a block, and so within a machine.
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
			return fmt.Errorf("%s is no shard of the study in %s: the study, its cells or the build of loadgen differ", b.studyPaths[i], b.studyPaths[first])
		case paths[s.Shard.Number] != "":
			return fmt.Errorf("%s and %s are both shard %s: the same blocks would count twice; name only one of them", paths[s.Shard.Number], b.studyPaths[i], s.Shard)
		}
		paths[s.Shard.Number] = b.studyPaths[i]
	}
	for _, c := range b.order {
		for _, r := range c.Runs {
			if !slices.Contains(b.studyPaths, r.Block.Study) {
				return fmt.Errorf("%s is no shard of the study in %s: it is a single run", r.Dir, b.studyPaths[first])
			}
		}
	}
	if of := studies[first].Shard.Of; len(paths) < of {
		b.problem("%d of %d shards of the study %s are missing", of-len(paths), of, studies[first].Name)
	}
	return nil
}
