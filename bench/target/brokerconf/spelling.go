package brokerconf

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"commitlab/bench/internal/textfile"
)

// byteOrderMark is the UTF-8 byte order mark as RocketMQ reads it: three ISO 8859-1 characters.
const byteOrderMark = "\u00ef\u00bb\u00bf"

// fixedPaths lists path settings that appear in many tutorials but that no supported version reads.
// Each key maps to the path, relative to storePathRootDir, that RocketMQ always uses instead.
var fixedPaths = map[string]string{
	"storePathConsumeQueue": "consumequeue",
	"storePathIndex":        "index",
	"storeCheckpoint":       "checkpoint",
	"abortFile":             "abort",
}

var (
	// foreignSeparator matches a key and a value with, for example, a full-width = between them.
	foreignSeparator = regexp.MustCompile(`^(\w+)[^\x00-\x7f]+([!-~]+)$`)
	keyLike          = regexp.MustCompile(`^[a-z]{2,}(\.?[A-Za-z]+\d?){0,12}$`)
)

// checkKey checks a line whose key RocketMQ does not know, and adds a finding unless the line does
// no more than a comment would.
func (c *checker) checkKey(e entry) {
	key, marked := strings.CutPrefix(e.key, byteOrderMark)
	if marked && isEmptyOrComment(key) {
		return // the mark hides only a comment or an empty line
	}
	if e.key == "rmqAddressServerDomain" || e.key == "rmqAddressServerSubGroup" {
		return // the start-up code reads these two itself, without a configuration class
	}
	plain := isASCII(key)
	if m := foreignSeparator.FindStringSubmatch(key); m != nil && e.value == "" {
		key = m[1]
		e.value = m[2]
		e.rawValue = m[2]
	}
	meant := nearestKey(key)
	k, known := c.v.keys()[meant]
	f := Finding{Key: printable(key, e.value), Consequence: Other, Effect: "the line is ignored"}
	if meant != "" && f.Key == "" {
		f.Key = meant
	}
	meantAsComment := e.value == "" || startsLikeComment(key)
	switch {
	case fixedPaths[key] != "":
		f.Problem = "RocketMQ has no such key"
		f.Advice = "delete the line"
		f.Effect += "; RocketMQ always uses <storePathRootDir>/" + fixedPaths[key]
		if path.Clean(javaTrim(e.value)) == path.Join(c.used["storePathRootDir"], fixedPaths[key]) {
			f.Consequence = Harmless
		}
	case meant == "" && meantAsComment:
		f.Consequence = Harmless
		f.Problem = "the line is not a setting"
		f.Advice = "start a comment with #"
	case meant == "":
		f.Problem = "neither RocketMQ 4.9 nor 5 has such a key"
		f.Advice = "delete the line, unless a plug-in of yours reads it"
	case !known:
		c.explainOtherVersion(&f, meant, e.value)
	case marked:
		f.Problem = "the file's byte order mark is read as part of the key"
		f.Advice = "save the file as UTF-8 without a byte order mark"
	case !plain:
		f.Problem = "the line has an invisible or full-width character in or after the key"
	case strings.HasPrefix(key, "mapedFileSize"):
		f.Problem = "only old releases read this key; it was renamed to " + meant
	default:
		f.Problem = "RocketMQ has no such key; it is spelled " + meant
	}
	if known {
		f.Effect += "; " + c.uses(meant)
		intended := c.correct(&f, meant, k, e)
		f.Consequence = c.consequence(meant, intended)
		if f.Fix != "" && c.last[meant].line != 0 && !marked {
			f.Fix = ""
			f.Advice = fmt.Sprintf("delete the line, because line %d already sets %s", c.last[meant].line, meant)
		}
	}
	c.add(entry{line: e.line}, f)
}

// explainOtherVersion completes the finding for a key that only the other version of RocketMQ has.
func (c *checker) explainOtherVersion(f *Finding, key, value string) {
	other := V4
	if c.v == V4 {
		other = V5
	}
	f.Problem = fmt.Sprintf("RocketMQ %s has no such key; %s exists only in RocketMQ %s", c.v, key, other)
	f.Advice = "delete the line, or check the version given with --rocketmq"
	if value == other.keys()[key].standard {
		f.Consequence = Harmless
	} else if performanceKey.MatchString(key) {
		f.Consequence = Performance
	}
}

// startsLikeComment reports whether a key would start a comment in another kind of file.
func startsLikeComment(key string) bool {
	return strings.HasPrefix(key, "/") || strings.HasPrefix(key, ";")
}

// printable returns key if it is safe to print. It returns "" if the line does not look like a
// setting, because such a line may be part of a secret, such as a password.
func printable(key, value string) string {
	if len(key) <= 64 && keyLike.MatchString(key) && strings.Trim(value, "=") != "" {
		return key
	}
	return ""
}

type spelling struct{ key, normal string }

// spellings returns the keys of both RocketMQ versions in alphabetical order.
var spellings = sync.OnceValue(func() (all []spelling) {
	keys := maps.Clone(V4.keys())
	maps.Copy(keys, V5.keys())
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		all = append(all, spelling{key, normalize(key)})
	}
	return all
})

// nearestKey returns the name of the setting that is spelled most like key. It searches both
// RocketMQ versions. It returns "" if no name is similar enough.
func nearestKey(key string) string {
	if startsLikeComment(key) || len(key) > 100 {
		return "" // meant as a comment, or not a key at all
	}
	normal := normalize(key)
	nearest := ""
	limit := 2 // edits; a short key is allowed fewer
	if len(normal) < 14 {
		limit = 1
	}
	for _, s := range spellings() {
		if s.key == key {
			return key
		}
		d := textfile.Distance(normal, s.normal, limit)
		firstAtLimit := d == limit && nearest == ""
		if d < limit || firstAtLimit {
			nearest, limit = s.key, d
		}
	}
	return nearest
}

// normalize returns text in lower case, without underscores, hyphens, dots, spaces and non-ASCII
// characters.
func normalize(text string) string {
	return strings.ToLower(strings.Map(func(r rune) rune {
		if r > 0x7f || strings.ContainsRune("_-. ", r) {
			return -1
		}
		return r
	}, text))
}
