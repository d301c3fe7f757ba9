package compare

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// A grouping says what the groups of a source are, and how a user selects one of them.
type grouping struct{ noun, selector string }

var (
	byConfig = grouping{"configuration", "a path such as RESULT/runs/tuned"}
	byTag    = grouping{"tag", "--tag"}
)

// match calls add for each name that all sources have, and notes the others. groups holds the
// groups of each source by name. Those that were compared are removed from it.
func (s *Sources) match(groups []map[string]group, by grouping, add func(subject string, matched []group) error) error {
	common := s.commonNames(groups)
	if len(common) == 0 {
		return s.nothingInCommon(groups, by)
	}
	for _, names := range common {
		var matched []group
		for i, name := range names {
			g := groups[i][name]
			g.Name = s.Names[i]
			matched = append(matched, g)
			delete(groups[i], name)
		}
		subject := strings.Join(byFrequency(names), " and ")
		if by == byConfig && slices.Equal(names, s.Names) {
			subject = "" // it would repeat the names of the sides
		}
		if err := add(subject, matched); err != nil {
			return err
		}
	}
	for i, rest := range groups {
		if len(rest) > 0 {
			names := strings.Join(sortedKeys(rest), ", ")
			s.note("Not compared, because not all have the %s: %s in %s.", by.noun, names, s.Names[i])
		}
	}
	return nil
}

// commonNames returns, for each comparison, the name of its group in each source. Those names are
// equal, unless each source has only one group. A group of the baseline without a match is a gap.
func (s *Sources) commonNames(groups []map[string]group) (common [][]string) {
	var onlyNames []string
	sourceCount := map[string]int{}
	for _, source := range groups {
		for name := range source {
			sourceCount[name]++
			if len(source) == 1 {
				onlyNames = append(onlyNames, name)
			}
		}
	}
	if len(onlyNames) == len(groups) {
		return [][]string{onlyNames}
	}
	for _, name := range sortedKeys(groups[0]) {
		if sourceCount[name] == len(groups) {
			common = append(common, slices.Repeat([]string{name}, len(groups)))
		} else {
			s.gaps = append(s.gaps, name+": the baseline has it, but another side does not")
		}
	}
	return common
}

// nothingInCommon returns an error that lists the groups of each source.
func (s *Sources) nothingInCommon(groups []map[string]group, by grouping) error {
	var contents []string
	for i, source := range groups {
		contents = append(contents, s.Paths[i]+" has "+strings.Join(sortedKeys(source), ", "))
	}
	return fmt.Errorf("%w: no %s is common to all, so choose one of each with %s: %s",
		ErrNothing, by.noun, by.selector, strings.Join(contents, "; "))
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
