package brokerconf

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"commitlab/bench/internal/textfile"
)

// byteOrderMark is the UTF-8 byte order mark as RocketMQ reads it: three ISO 8859-1 characters.
const byteOrderMark = "\u00ef\u00bb\u00bf"

// unconfigurablePaths lists path settings that appear in many tutorials but that no supported
// version reads. Each key maps to the path, relative to storePathRootDir, that RocketMQ always uses
// instead.
var unconfigurablePaths = map[string]string{
	"storePathConsumeQueue": "consumequeue",
	"storePathIndex":        "index",
	"storeCheckpoint":       "checkpoint",
	"abortFile":             "abort",
}

var (
	// nonASCIISeparator matches a key and a value with, for example, a full-width = between them.
	nonASCIISeparator = regexp.MustCompile(`^(\w+)[^\x00-\x7f]+([!-~]+)$`)
	keyLike           = regexp.MustCompile(`^[a-z]{2,}(\.?[A-Za-z]+\d?){0,12}$`)
)

// checkUnknownKey adds a finding for an entry whose key RocketMQ does not know. The finding gives
// the likely cause and, if the key resembles a real one, the corrected line.
func (c *checker) checkUnknownKey(e entry) {
	key, hasBOM := strings.CutPrefix(e.key, byteOrderMark)
	if hasBOM && isEmptyOrComment(key) {
		return // the mark hides only a comment or an empty line
	}
	if e.key == "rmqAddressServerDomain" || e.key == "rmqAddressServerSubGroup" {
		return // the start-up code reads these two itself, without a configuration class
	}
	keyIsASCII := isASCII(key)
	if m := nonASCIISeparator.FindStringSubmatch(key); m != nil && e.value == "" {
		// A separator such as a full-width = has made the value a part of the key.
		key = m[1]
		e.value = m[2]
		e.rawValue = m[2]
	}
	intendedKey := nearestKey(key) // empty if no key is similar
	k, inThisVersion := c.version.keys()[intendedKey]

	// f.Key is empty if the text may be part of a secret. A similar real key is then shown instead.
	f := Finding{Key: printableKey(key, e.value), Consequence: Other, Effect: "the line is ignored"}
	if intendedKey != "" && f.Key == "" {
		f.Key = intendedKey
	}
	meantAsComment := e.value == "" || startsLikeComment(key)
	switch {
	case unconfigurablePaths[key] != "":
		c.explainUnconfigurablePath(&f, key, e.value)
	case intendedKey == "" && meantAsComment:
		f.Consequence = Harmless
		f.Problem = "the line is not a setting"
		f.Advice = "start a comment with #"
	case intendedKey == "":
		f.Problem = "neither RocketMQ 4.9 nor 5 has such a key"
		f.Advice = "delete the line, unless a plug-in of yours reads it"
	case !inThisVersion:
		c.explainOtherVersion(&f, intendedKey, e.value)
	case hasBOM:
		f.Problem = "the file's byte order mark is read as part of the key"
		f.Advice = "save the file as UTF-8 without a byte order mark"
	case !keyIsASCII:
		f.Problem = "the line has an invisible or full-width character in or after the key"
	case strings.HasPrefix(key, "mapedFileSize"):
		f.Problem = "only old releases read this key; it was renamed to " + intendedKey
	default:
		f.Problem = "RocketMQ has no such key; it is spelled " + intendedKey
	}
	if inThisVersion {
		c.suggestKey(&f, intendedKey, k, e)
	}
	c.addFinding(entry{line: e.line}, f) // without e.key, which may not be safe to print
}

// suggestKey completes the finding f for an entry whose key is a misspelling of intendedKey. It
// suggests the corrected line, or deleting the line if another one already sets that key.
func (c *checker) suggestKey(f *Finding, intendedKey string, k keyInfo, e entry) {
	f.Effect += "; " + c.describeUsedValue(intendedKey)
	intendedValue := c.suggestFix(f, intendedKey, k, e)
	f.Consequence = c.consequence(intendedKey, intendedValue)
	existing, alreadySet := c.lastEntry[intendedKey]
	// If a byte order mark corrupts the key, the advice must remain to remove that mark.
	if f.Fix != "" && alreadySet && !strings.HasPrefix(e.key, byteOrderMark) {
		f.Fix = ""
		f.Advice = fmt.Sprintf("delete the line, because line %d already sets %s", existing.line, intendedKey)
	}
}

// explainUnconfigurablePath completes the finding for a path that tutorials set, but that RocketMQ
// does not read. The line is harmless if it gives the path that RocketMQ uses anyway.
func (c *checker) explainUnconfigurablePath(f *Finding, key, value string) {
	f.Problem = "RocketMQ has no such key"
	f.Advice = "delete the line"
	f.Effect += "; RocketMQ always uses <storePathRootDir>/" + unconfigurablePaths[key]
	wantedPath := path.Clean(javaTrim(value))
	actualPath := path.Join(c.effective["storePathRootDir"], unconfigurablePaths[key])
	if wantedPath == actualPath {
		f.Consequence = Harmless
	}
}

// explainOtherVersion completes the finding for a RocketMQ 5 key in a file for 4.9, or the reverse.
// The line is harmless if it only repeats the key's default.
func (c *checker) explainOtherVersion(f *Finding, key, value string) {
	other := V4
	if c.version == V4 {
		other = V5
	}
	f.Problem = fmt.Sprintf("RocketMQ %s has no such key; %s exists only in RocketMQ %s", c.version, key, other)
	f.Advice = "delete the line, or check the version given with --rocketmq"
	if value == other.keys()[key].defaultValue {
		f.Consequence = Harmless
	} else if performanceKey.MatchString(key) {
		f.Consequence = Performance
	}
}

// startsLikeComment reports whether a key would start a comment in another kind of file.
func startsLikeComment(key string) bool {
	return strings.HasPrefix(key, "/") || strings.HasPrefix(key, ";")
}

// printableKey returns key if it is safe to print. It returns "" if the line does not look like a
// setting, because such a line may be part of a secret, such as a password.
func printableKey(key, value string) string {
	hasValue := strings.Trim(value, "=") != "" // = alone may be the padding of Base64
	if len(key) <= 64 && keyLike.MatchString(key) && hasValue {
		return key
	}
	return ""
}

type spelling struct{ key, normalized string }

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
	normalized := normalize(key)
	nearest := ""
	maxEdits := 2
	if isShort := len(normalized) < 14; isShort {
		maxEdits = 1
	}
	for _, candidate := range spellings() {
		if candidate.key == key {
			return key
		}
		edits := textfile.EditDistance(normalized, candidate.normalized, maxEdits)
		// Each match lowers maxEdits to its own distance. In a tie, the earlier match wins.
		isFirstMatch := nearest == "" && edits <= maxEdits
		if isFirstMatch || edits < maxEdits {
			nearest, maxEdits = candidate.key, edits
		}
	}
	return nearest
}

// normalize returns text in lower case, without underscores, hyphens, dots, spaces and non-ASCII
// characters.
func normalize(text string) string {
	return strings.ToLower(strings.Map(func(r rune) rune {
		if r > unicode.MaxASCII || strings.ContainsRune("_-. ", r) {
			return -1 // drops the character
		}
		return r
	}, text))
}
