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

// compareMatching matches the groups of runs across the sources, and calls addComparison for each
// match, with one group from every source. The parameter "by" says whether a group is a
// configuration or a log tag. Groups without a match are listed in a note.
//
// groupsBySource[i] holds the groups of source i by name. Matched groups are deleted from it.
func (s *Sources) compareMatching(
	groupsBySource []map[string]group, by grouping, addComparison func(subject string, matched []group) error,
) error {
	namesPerComparison := s.commonNames(groupsBySource)
	if len(namesPerComparison) == 0 {
		return s.nothingInCommonError(groupsBySource, by)
	}
	for _, names := range namesPerComparison {
		var matched []group
		for i, name := range names {
			g := groupsBySource[i][name]
			g.Name = s.Names[i] // each side of a comparison is named after its source
			matched = append(matched, g)
			delete(groupsBySource[i], name)
		}
		// The names can differ if each source has a single group.
		subject := strings.Join(distinctByFrequency(names), " and ")
		if by == byConfig && slices.Equal(names, s.Names) {
			subject = "" // it would repeat the names of the sides
		}
		if err := addComparison(subject, matched); err != nil {
			return err
		}
	}
	for i, unmatched := range groupsBySource {
		if len(unmatched) > 0 {
			s.addNote("Not compared, because not all have the %s: %s in %s.", by.noun, listNames(unmatched), s.Names[i])
		}
		for _, name := range sortedKeys(unmatched) {
			if _, inBaseline := groupsBySource[0][name]; !inBaseline {
				s.surplus = append(s.surplus, fmt.Sprintf("%s: %s has it, but the baseline does not", name, s.Names[i]))
			}
		}
	}
	return nil
}

// commonNames decides which groups (configurations or log tags) are compared. Each element of the
// result describes one comparison, and holds one group name for each source.
//
//   - If every source has a single group, their names need not match: [[plain tuned]].
//   - Otherwise groups are matched by name: [[plain plain] [tuned tuned]]. A group of the first
//     source that another source does not have is recorded in s.missingData.
func (s *Sources) commonNames(groupsBySource []map[string]group) (namesPerComparison [][]string) {
	var soleNames []string          // from the sources that have a single group
	sourceCount := map[string]int{} // how many sources have each name
	for _, groupsByName := range groupsBySource {
		for name := range groupsByName {
			sourceCount[name]++
			if len(groupsByName) == 1 {
				soleNames = append(soleNames, name)
			}
		}
	}
	if len(soleNames) == len(groupsBySource) {
		return [][]string{soleNames}
	}
	for _, name := range sortedKeys(groupsBySource[0]) {
		if sourceCount[name] == len(groupsBySource) {
			namesPerComparison = append(namesPerComparison, slices.Repeat([]string{name}, len(groupsBySource)))
		} else {
			s.missingData = append(s.missingData, name+": the baseline has it, but another side does not")
		}
	}
	return namesPerComparison
}

// nothingInCommonError returns an error that lists the groups of each source.
func (s *Sources) nothingInCommonError(groupsBySource []map[string]group, by grouping) error {
	var contents []string
	for i, groupsByName := range groupsBySource {
		contents = append(contents, s.Paths[i]+" has "+listNames(groupsByName))
	}
	return fmt.Errorf("%w: no %s is common to all, so choose one of each with %s: %s",
		ErrNothing, by.noun, by.selector, strings.Join(contents, "; "))
}

func listNames(groups map[string]group) string {
	const most = 20
	return strings.Join(firstOf(sortedKeys(groups), most), ", ")
}

// firstOf returns at most so many items, followed by one that counts the rest.
func firstOf(items []string, most int) []string {
	if len(items) <= most+1 {
		return items
	}
	return append(items[:most:most], fmt.Sprintf("and %d more", len(items)-most))
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
