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
	"storePathConsumeQueue": "consumequeue", "storePathIndex": "index", "storeCheckpoint": "checkpoint", "abortFile": "abort",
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
	if marked && (key == "" || key[0] == '#' || key[0] == '!') {
		return // the mark hides only a comment or an empty line
	}
	if e.key == "rmqAddressServerDomain" || e.key == "rmqAddressServerSubGroup" {
		return // the start-up code reads these two itself, without a configuration class
	}
	plain := isASCII(key)
	if m := foreignSeparator.FindStringSubmatch(key); m != nil && e.value == "" {
		key, e.value, e.rawValue = m[1], m[2], m[2]
	}
	meant := nearestKey(key)
	k, known := c.v.keys()[meant]
	f := Finding{Key: printable(key, e.value), Consequence: Other, Effect: "the line is ignored"}
	if meant != "" && f.Key == "" {
		f.Key = meant
	}
	switch {
	case fixedPaths[key] != "":
		f.Problem, f.Advice = "RocketMQ has no such key", "delete the line"
		f.Effect += "; RocketMQ always uses <storePathRootDir>/" + fixedPaths[key]
		if path.Clean(javaTrim(e.value)) == path.Join(c.used["storePathRootDir"], fixedPaths[key]) {
			f.Consequence = Harmless
		}
	case meant == "" && (e.value == "" || strings.IndexAny(key, "/;") == 0):
		f.Consequence, f.Problem, f.Advice = Harmless, "the line is not a setting", "start a comment with #"
	case meant == "":
		f.Problem, f.Advice = "neither RocketMQ 4.9 nor 5 has such a key", "delete the line, unless a plug-in of yours reads it"
	case !known:
		other := map[Version]Version{V4: V5, V5: V4}[c.v]
		f.Problem = fmt.Sprintf("RocketMQ %s has no such key; %s exists only in RocketMQ %s", c.v, meant, other)
		f.Advice = "delete the line, or check the version given with --rocketmq"
		if e.value == other.keys()[meant].standard {
			f.Consequence = Harmless
		} else if performanceKey.MatchString(meant) {
			f.Consequence = Performance
		}
	case marked:
		f.Problem, f.Advice = "the file's byte order mark is read as part of the key", "save the file as UTF-8 without a byte order mark"
	case !plain:
		f.Problem = "the line has an invisible or full-width character in or after the key"
	case strings.HasPrefix(key, "mapedFileSize"):
		f.Problem = "only old releases read this key; it was renamed to " + meant
	default:
		f.Problem = "RocketMQ has no such key; it is spelled " + meant
	}
	if known {
		f.Effect += "; " + c.uses(meant)
		f.Consequence = c.consequence(meant, c.correct(&f, meant, k, e))
		if f.Fix != "" && c.last[meant].line != 0 && !marked {
			f.Fix, f.Advice = "", fmt.Sprintf("delete the line, because line %d already sets %s", c.last[meant].line, meant)
		}
	}
	c.add(entry{line: e.line}, f)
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
	if strings.HasPrefix(key, "/") || strings.HasPrefix(key, ";") || len(key) > 100 {
		return "" // meant as a comment, or not a key at all
	}
	normal, nearest := normalize(key), ""
	limit := 2
	if len(normal) < 14 {
		limit = 1
	}
	for _, s := range spellings() {
		if s.key == key {
			return key
		}
		if d := textfile.Distance(normal, s.normal, limit); d < limit || d == limit && nearest == "" {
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
