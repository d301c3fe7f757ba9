package brokerconf

// This file detects values that RocketMQ misreads, and proposes corrections for them.

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"

	"commitlab/bench/internal/textfile"
)

var trailingComment = regexp.MustCompile(`(?s)(^|\s+)(#|//\s|!).*|\s+//.*`)

// readsAsIntended reports whether RocketMQ reads the value of a broker.conf entry as its author
// meant it. parsed says whether RocketMQ can convert e.value to the key's type, and value is the
// result of that conversion.
func readsAsIntended(e entry, k keyInfo, value string, parsed bool) bool {
	switch {
	case k.mayBeSecret: // the text of a secret is not examined
		return parsed
	case k.kind == "boolean":
		return strings.EqualFold(e.value, value) // any text parses, and a typo becomes "false"
	case textFormats[e.key] != nil: // a string with a fixed syntax
		return matchesFormat(e.key, value)
	case k.kind == "string":
		hasExtraText := value != javaTrim(value) || trailingComment.MatchString(value) || startsWithQuote(value)
		garbled := losesBackslash(e.rawValue) || !isASCII(e.rawValue)
		return !hasExtraText && !garbled
	}
	return parsed
}

// whyMisread returns the reason why RocketMQ misreads the value of an entry.
func (c *checker) whyMisread(e entry, k keyInfo) string {
	trimmed := javaTrim(e.value)
	isFreeText := k.kind == "string" && textFormats[e.key] == nil
	validIfTrimmed := isFreeText || c.isValidValue(e.key, k, trimmed)
	switch {
	case trimmed == "":
		return "the value is empty"
	case trailingComment.MatchString(e.value), k.kind != "string" && strings.Contains(e.value, "#"):
		return "a comment must be on a line of its own; here it is part of the value"
	case startsWithQuote(e.value):
		return "the quotation marks are part of the value"
	case !isASCII(e.rawValue):
		return "the value has characters outside ASCII, and RocketMQ reads the file as ISO 8859-1"
	case k.kind == "string" && losesBackslash(e.rawValue):
		return "a single backslash starts an escape sequence and is dropped"
	case e.value != trimmed && validIfTrimmed:
		return "the white space at the end of the line is part of the value"
	case k.kind == "boolean":
		return "every value other than true means false"
	case k.kind == "int" && isWholeNumber(e.value):
		return "the number does not fit in 32 bits"
	}
	return "the value is not " + describeValidValues(e.key, k)
}

// isWholeNumber reports whether text is a finite number without a fraction or an exponent.
func isWholeNumber(text string) bool {
	_, err := strconv.ParseFloat(text, 64)
	return err == nil && !strings.ContainsAny(text, ".eEnN") // n excludes Inf and NaN
}

func startsWithQuote(text string) bool {
	return strings.HasPrefix(text, `"`) || strings.HasPrefix(text, "'")
}

func isASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r > 0x7f })
}

var deliberateEscape = regexp.MustCompile(`\\[\\:=#! u]`)

// losesBackslash reports whether Java would drop a backslash that was probably meant literally, as
// in C:\store. Deliberate escapes, such as \\ and \=, do not count. raw is the undecoded value.
func losesBackslash(raw string) bool {
	return strings.Contains(deliberateEscape.ReplaceAllString(raw, ""), `\`)
}

// isValidValue reports whether text is a correct value for the key.
func (c *checker) isValidValue(key string, k keyInfo, text string) bool {
	if format := textFormats[key]; format != nil {
		return format.MatchString(text)
	}
	value, ok := k.parse(c.version, text)
	switch k.kind {
	case "boolean":
		return strings.EqualFold(text, value) // any text parses, and a typo becomes "false"
	case "string":
		return text != "" && oneWord.MatchString(text)
	}
	return ok
}

// describeValidValues returns a description of the valid values for key, such as "true or false".
func describeValidValues(key string, k keyInfo) string {
	if description, ok := expectedByKey[key]; ok {
		return description
	}
	if description, ok := expectedByKind[k.kind]; ok {
		return description
	}
	return "one of " + strings.ReplaceAll(k.kind, ",", ", ") // an enumeration
}

var expectedByKey = map[string]string{
	"deleteWhen":        "a list of hours such as 04 or 04;16",
	"messageDelayLevel": "a list of delays such as 1s 5m 2h, with single spaces",
	"namesrvAddr":       "a list such as host1:9876;host2:9876",
	"storeType":         "default or defaultRocksDB",
}

var expectedByKind = map[string]string{
	"int":     fmt.Sprintf("a whole number up to %d, without a unit", math.MaxInt32),
	"long":    "a whole number without a unit",
	"double":  "a number",
	"boolean": "true or false",
	"string":  `plain ASCII text, with \uXXXX for other characters and / in paths`,
}

// suggestFix guesses the value that the faulty broker.conf entry e was meant to give to key. It
// returns the guess, stores the corrected line in f.Fix, and adds any warning about it to f.Advice.
//
// If there is no valid guess, it only sets f.Advice and returns "". It never guesses a secret,
// because the fix would print it.
func (c *checker) suggestFix(f *Finding, key string, k keyInfo, e entry) (guess string) {
	if k.mayBeSecret {
		f.Advice = cmp.Or(f.Advice, "write the key as "+key)
		return ""
	}
	guess = guessValue(key, k, bareValue(e, k))
	mayIncludeNextLine := e.isMultiline && k.kind == "string"
	if mayIncludeNextLine || !c.isValidValue(key, k, guess) {
		f.Advice = fmt.Sprintf("set %s to %s", key, describeValidValues(key, k))
		return ""
	}
	var note string
	switch {
	case key == "mappedFileSizeConsumeQueue" && guess == "300000":
		// Many guides wrongly give the default number of entries as the size.
		guess = k.defaultValue
		note = "the size is in bytes, and 300000 entries take " + k.defaultValue
	case guess == c.effective[key]: // the fix changes nothing, so it needs no warning
	case strings.HasPrefix(key, "storePath"):
		note = "if the broker already has messages, stop it and move its files to the new path first; otherwise it will not find them"
	case strings.HasPrefix(key, "mappedFileSize"):
		note = "only for a new store: RocketMQ cannot load existing files of another size, so otherwise delete the line"
	}
	f.Fix = key + "=" + escape(guess)
	f.Advice = strings.Trim(f.Advice+"; "+note, "; ") // either part may be empty
	return guess
}

// bareValue returns the value of a broker.conf entry without the text that was probably not meant
// to be part of it: a trailing comment, quotes and stray punctuation. It also converts a Windows
// path such as C:\store to C:/store.
func bareValue(e entry, k keyInfo) string {
	text := e.value
	if k.kind == "string" && losesBackslash(e.rawValue) {
		text = strings.NewReplacer(`\\`, "/", `\`, "/").Replace(e.rawValue)
	}
	text = trailingComment.ReplaceAllString(text, "")
	if k.kind != "string" {
		isStray := func(r rune) bool { return r <= ' ' || r > 0x7f || strings.ContainsRune(";,", r) }
		text, _, _ = strings.Cut(text, "#")
		text = strings.TrimFunc(text, isStray)
	}
	return strings.Trim(javaTrim(text), `"'`)
}

// guessValue returns the value that text probably stands for. The result may still be invalid.
func guessValue(key string, k keyInfo, text string) string {
	switch k.kind {
	case "boolean":
		return guessBoolean(strings.ToLower(text))
	case "int", "long":
		return guessNumber(key, strings.ToLower(text))
	case "string":
		return fixSeparators(key, text)
	}
	// For an enumeration, k.kind lists the constants. Ignore case, punctuation and a missing
	// _FLUSH, so that "sync" gives SYNC_FLUSH. Do not correct typos, because SYNC and ASYNC differ
	// by one letter.
	for constant := range strings.SplitSeq(k.kind, ",") {
		if n := normalize(text); n == normalize(constant) || n+"flush" == normalize(constant) {
			text = constant
		}
	}
	return text
}

// guessBoolean converts a synonym or a misspelling of true or false. It returns other text
// unchanged.
func guessBoolean(text string) string {
	switch text {
	case "1", "y", "yes", "on", "enable", "enabled":
		return "true"
	case "0", "n", "no", "off", "disable", "disabled":
		return "false"
	}
	const maxEdits = 1
	for _, word := range []string{"true", "false"} {
		if textfile.EditDistance(text, word, maxEdits) <= maxEdits {
			return word
		}
	}
	return text
}

// fixSeparators gives a list the separators that RocketMQ expects for key.
func fixSeparators(key, text string) string {
	switch key {
	case "namesrvAddr":
		return strings.NewReplacer(",", ";", " ", "").Replace(text)
	case "deleteWhen": // a list of hours: "04:00, 05:00" becomes "04;05"
		return strings.NewReplacer(", ", ";", ",", ";", "; ", ";", ":00", "").Replace(text)
	case "messageDelayLevel":
		return strings.Join(strings.Fields(strings.ReplaceAll(text, ",", " ")), " ")
	}
	return text
}

var numberWithUnit = regexp.MustCompile(`^(\d+(?:\.\d+)?) *([a-z]*)$`)

// guessNumber converts text such as "4*1024", "0.75", "1,000" or "1g" to the plain integer that
// RocketMQ expects for key. It returns text if no conversion applies.
func guessNumber(key, text string) string {
	// units maps a suffix to its multiplier. The name of the key shows which suffixes make sense.
	units := map[string]float64{"": 1, "l": 1} // l is Java's suffix for a long
	switch {
	case key == "fileReservedTime":
		units["h"], units["d"] = 1, 24 // the value is in hours
	case strings.HasSuffix(key, "Ratio"):
		if x, err := strconv.ParseFloat(text, 64); err == nil && x > 0 && x < 1 {
			// The text is a fraction, but RocketMQ expects a percentage.
			return strconv.Itoa(int(math.Round(100 * x)))
		}
		text = strings.TrimSuffix(text, "%")
	case strings.Contains(key, "FileSize"), strings.Contains(key, "Bytes"), key == "maxMessageSize":
		for i, prefix := range []string{"k", "m", "g"} {
			size := math.Pow(1024, float64(i+1))
			units[prefix], units[prefix+"b"], units[prefix+"ib"] = size, size, size
		}
	case strings.HasPrefix(key, "flushInterval"), strings.HasPrefix(key, "commitInterval"),
		strings.HasSuffix(key, "Interval"), strings.HasSuffix(key, "Timeout"), strings.Contains(key, "Mills"):
		units["ms"], units["s"] = 1, 1000 // the value is in milliseconds
	}
	return evaluateProduct(text, units)
}

// evaluateProduct evaluates a product of numbers with units, such as "4*1k", and rounds it up. It
// returns text unchanged if it cannot be parsed, or if the product is too large for an exact
// float64.
func evaluateProduct(text string, units map[string]float64) string {
	product := 1.0
	withoutSeparators := strings.NewReplacer(",", "", "_", "").Replace(text)
	for factor := range strings.SplitSeq(withoutSeparators, "*") {
		match := numberWithUnit.FindStringSubmatch(strings.TrimSpace(factor))
		if match == nil {
			return text
		}
		digits, unit := match[1], match[2]
		multiplier, known := units[unit]
		if !known {
			return text
		}
		number, _ := strconv.ParseFloat(digits, 64) // an overflow gives infinity
		product *= number * multiplier
	}
	const exactFloatLimit = 1 << 53
	if product >= exactFloatLimit {
		return text
	}
	return strconv.FormatFloat(math.Ceil(product), 'f', 0, 64)
}
