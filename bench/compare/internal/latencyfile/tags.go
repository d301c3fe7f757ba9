package latencyfile

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// URLs with ids give a table any number of tags, each with too few requests for a verdict. This file
// merges such tags. A table limits them while it is read, and MergeTags then makes all tables agree.

const (
	otherTag     = "other requests"
	otherOutcome = "other outcomes"

	maxTagsPerFile = 1000
	maxTags        = 200 // of all files together
	fewRequests    = 6   // in one run
)

// hostOfURL matches what often differs between the sides of a comparison.
var hostOfURL = regexp.MustCompile(`^[a-z]+://[^/?]*/?`)

// requestName returns a name such as "GET /orders".
func requestName(method, url string) string {
	if strings.Contains(url, "://") {
		url = hostOfURL.ReplaceAllLiteralString(url, "/")
	}
	return strings.TrimSpace(method + " " + url)
}

var (
	// id matches a UUID, a word with a digit, or a value in a query.
	id      = regexp.MustCompile(`[[:xdigit:]]{8}-[-[:xdigit:]]{27}|[[:alnum:]]*\d[[:alnum:]]*|=[^&]*`)
	version = regexp.MustCompile(`^v\d$`)
)

// patternOf returns a tag with "{id}" in place of each id.
func patternOf(tag string) string {
	return id.ReplaceAllStringFunc(tag, func(match string) string {
		switch {
		case version.MatchString(match):
			return match
		case match[0] == '=':
			return "={id}"
		}
		return "{id}"
	})
}

func isURL(tag string) bool { return strings.Contains(tag, "/") }

// maxVariants returns how many tags may share a pattern. In other names than URLs, numbers are usually steps.
func maxVariants(pattern string) int {
	if isURL(pattern) {
		return 20
	}
	return 100
}

func restOf(role Role) string {
	if role >= Outcome {
		return otherOutcome
	}
	return otherTag
}

// limitTags returns the tag under which a row is recorded. The rows of one tag always get the same.
func (t *table) limitTags(r request) string {
	tag := r.tag()
	if !utf8.ValidString(tag) {
		tag = strings.Trim(strconv.Quote(tag), `"`)
	}
	if t.Kinds[tag] != nil || tag == t.options.Tag {
		return tag
	}
	pattern := patternOf(tag)
	if t.byPattern[pattern] > maxVariants(pattern) {
		tag = pattern
	}
	if t.Kinds[tag] == nil && len(t.Kinds) >= maxTagsPerFile {
		return restOf(r.role)
	}
	t.byPattern[pattern]++
	return strings.Clone(tag) // it is a part of its row
}

// MergeTags merges tags of tables, alike in all files of all sources: first those that differ only in
// their ids, and then the rare ones. It returns a note if it merged any.
func MergeTags(sources [][]*File) (note string) {
	files := slices.DeleteFunc(slices.Concat(sources...), func(f *File) bool { return !f.isTable })
	merged := mergeIDs(files)
	if mergeRare(sources, files) || merged {
		return "Tags that differ only in an id are merged, and so are rare ones. --tag selects a single one."
	}
	return ""
}

// presence returns the number of files that have each tag.
func presence(files []*File) map[string]int {
	count := map[string]int{}
	for _, f := range files {
		for tag := range f.Kinds {
			count[tag]++
		}
	}
	return count
}

// mergeIDs merges the tags of a pattern if they are many, or if they are URLs that vary from run to run.
func mergeIDs(files []*File) (merged bool) {
	variants, varying := map[string][]string{}, map[string]int{}
	for tag, n := range presence(files) {
		if pattern := patternOf(tag); pattern != tag {
			variants[pattern] = append(variants[pattern], tag)
			if n < len(files) && isURL(tag) {
				varying[pattern]++
			}
		}
	}
	for pattern, tags := range variants {
		if len(tags) <= maxVariants(pattern) && varying[pattern] < 2 {
			continue
		}
		for _, f := range files {
			for _, tag := range tags {
				merged = f.mergeTag(tag, pattern) || merged
			}
		}
	}
	return merged
}

// mergeRare merges the tags that only some runs happen to have, and the rarest of too many.
func mergeRare(sources [][]*File, files []*File) (merged bool) {
	inFiles, requests := presence(files), map[string]int64{}
	for _, f := range files {
		for tag, k := range f.Kinds {
			requests[tag] += k.Served + k.Failed
		}
	}
	regular := map[string]bool{}
	for _, runs := range sources {
		for tag, n := range presence(runs) {
			inAllRuns := n == len(runs) && n > 1 || inFiles[tag] == len(files)
			regular[tag] = regular[tag] || inAllRuns || requests[tag] >= fewRequests*int64(inFiles[tag])
		}
	}
	overflowed := slices.DeleteFunc(slices.Clone(files), func(f *File) bool {
		return f.Kinds[otherTag] == nil && f.Kinds[otherOutcome] == nil
	})
	inOverflowed := presence(overflowed)
	var rare []string
	byCount := func(a, b string) int { return cmp.Or(cmp.Compare(requests[b], requests[a]), cmp.Compare(a, b)) }
	kept := 0
	for _, tag := range slices.SortedFunc(maps.Keys(requests), byCount) {
		// A file with too many tags may have counted this one among the others.
		if regular[tag] && kept < maxTags && inOverflowed[tag] == len(overflowed) {
			kept++
		} else {
			rare = append(rare, tag)
		}
	}
	const mostListed = 5
	if len(rare) <= mostListed && len(overflowed) == 0 {
		return false
	}
	for _, f := range files {
		for _, tag := range rare {
			if k := f.Kinds[tag]; k != nil {
				merged = f.mergeTag(tag, restOf(k.Role)) || merged
			}
		}
	}
	return merged
}

// mergeTag moves the work and the latencies of a tag to another, unless the user has selected it.
func (f *File) mergeTag(tag, into string) (merged bool) {
	k := f.Kinds[tag]
	if k == nil || tag == into || tag == f.options.Tag {
		return false
	}
	sum := f.kind(into, k.Role, "")
	sum.Add(k.Work)
	sum.Role, sum.Noun = min(sum.Role, k.Role), ""
	f.addLatencies(into, f, tag)
	delete(f.Kinds, tag)
	delete(f.Intervals, tag)
	delete(f.Resolution, tag)
	return true
}
