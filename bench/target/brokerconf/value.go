package brokerconf

// This file detects values that RocketMQ misreads, and proposes corrections for them.

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"commitlab/bench/internal/textfile"
)

var trailingComment = regexp.MustCompile(`(?s)(^|\s+)(#|//\s|!).*|\s+//.*`)

// misread returns the reason why RocketMQ misinterprets the value in the broker.conf entry e, for
// example because the value is quoted. It returns "" if RocketMQ reads the value as intended. The
// arguments value and ok are the results of parsing the entry's value with k.parse.
func (c *checker) misread(e entry, k keyInfo, value string, ok bool) string {
	format := textFormats[e.key]
	switch {
	case k.secret:
	case k.kind == "boolean":
		ok = strings.EqualFold(e.value, value)
	case format != nil:
		ok = format.MatchString(value)
	case k.kind == "string":
		ok = value == javaTrim(value) && !trailingComment.MatchString(value) && !quoted(value) &&
			!losesBackslash(e.rawValue) && isASCII(e.rawValue)
	}
	switch _, err := strconv.ParseFloat(e.value, 64); {
	case ok:
		return ""
	case javaTrim(e.value) == "":
		return "the value is empty"
	case trailingComment.MatchString(e.value), k.kind != "string" && strings.Contains(e.value, "#"):
		return "a comment must be on a line of its own; here it is part of the value"
	case quoted(e.value):
		return "the quotation marks are part of the value"
	case !isASCII(e.rawValue):
		return "the value has characters outside ASCII, and RocketMQ reads the file as ISO 8859-1"
	case k.kind == "string" && losesBackslash(e.rawValue):
		return "a single backslash starts an escape sequence and is dropped"
	case e.value != javaTrim(e.value) && (k.kind == "string" && format == nil || c.valid(e.key, k, javaTrim(e.value))):
		return "the white space at the end of the line is part of the value"
	case k.kind == "boolean":
		return "every value other than true means false"
	case k.kind == "int" && err == nil && !strings.ContainsAny(e.value, ".eEnN"):
		return "the number does not fit in 32 bits"
	}
	return "the value is not " + expected(e.key, k)
}

func quoted(text string) bool { return strings.HasPrefix(text, `"`) || strings.HasPrefix(text, "'") }

func isASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r > 0x7f })
}

var deliberateEscape = regexp.MustCompile(`\\[\\:=#! u]`)

func losesBackslash(raw string) bool {
	return strings.Contains(deliberateEscape.ReplaceAllString(raw, ""), `\`)
}

// valid reports whether text is a correct value for the key.
func (c *checker) valid(key string, k keyInfo, text string) bool {
	if format := textFormats[key]; format != nil {
		return format.MatchString(text)
	}
	value, ok := k.parse(c.v, text)
	switch k.kind {
	case "boolean":
		return strings.EqualFold(text, value)
	case "string":
		return text != "" && oneWord.MatchString(text)
	}
	return ok
}

// expected returns a description of the valid values for key, such as "true or false".
func expected(key string, k keyInfo) string {
	return cmp.Or(map[string]string{
		"deleteWhen":        "a list of hours such as 04 or 04;16",
		"messageDelayLevel": "a list of delays such as 1s 5m 2h, with single spaces",
		"namesrvAddr":       "a list such as host1:9876;host2:9876",
		"storeType":         "default or defaultRocksDB",
	}[key], map[string]string{
		"int":     fmt.Sprintf("a whole number up to %d, without a unit", math.MaxInt32),
		"long":    "a whole number without a unit",
		"double":  "a number",
		"boolean": "true or false",
		"string":  `plain ASCII text, with \uXXXX for other characters and / in paths`,
	}[k.kind], "one of "+strings.ReplaceAll(k.kind, ",", ", "))
}

// correct suggests a fix for the faulty broker.conf entry e. It guesses the intended value, stores
// the corrected line in f.Fix, and returns the value. If it cannot guess a valid value, it stores a
// description of the valid values in f.Advice and returns "".
func (c *checker) correct(f *Finding, key string, k keyInfo, e entry) string {
	if k.secret {
		f.Advice = cmp.Or(f.Advice, "write the key as "+key)
		return ""
	}
	text := e.value
	if k.kind == "string" && losesBackslash(e.rawValue) {
		text = strings.NewReplacer(`\\`, "/", `\`, "/").Replace(e.rawValue)
	}
	text = trailingComment.ReplaceAllString(text, "")
	if k.kind != "string" {
		text, _, _ = strings.Cut(text, "#")
		text = strings.TrimFunc(text, func(r rune) bool { return r > 0x7f || r == ';' || r == ',' || r <= ' ' })
	}
	text = strings.Trim(javaTrim(text), `"'`)
	switch lower := strings.ToLower(text); k.kind {
	case "boolean":
		text = lower
		if slices.Contains([]string{"1", "y", "yes", "on", "enable", "enabled"}, lower) || textfile.Distance(lower, "true", 1) <= 1 {
			text = "true"
		} else if slices.Contains([]string{"0", "n", "no", "off", "disable", "disabled"}, lower) || textfile.Distance(lower, "false", 1) <= 1 {
			text = "false"
		}
	case "int", "long":
		text = guessNumber(key, lower)
	case "string":
		if key == "namesrvAddr" {
			text = strings.NewReplacer(",", ";", " ", "").Replace(text)
		} else if key == "deleteWhen" {
			text = strings.NewReplacer(", ", ";", ",", ";", "; ", ";", ":00", "").Replace(text)
		} else if key == "messageDelayLevel" {
			text = strings.Join(strings.Fields(strings.ReplaceAll(text, ",", " ")), " ")
		}
	default: // only an exact match, because SYNC and ASYNC differ by one letter
		for constant := range strings.SplitSeq(k.kind, ",") {
			if n := normalize(text); n == normalize(constant) || n+"flush" == normalize(constant) {
				text = constant
			}
		}
	}
	if e.continued && k.kind == "string" || !c.valid(key, k, text) {
		f.Advice = fmt.Sprintf("set %s to %s", key, expected(key, k))
		return ""
	}
	var note string
	switch {
	case key == "mappedFileSizeConsumeQueue" && text == "300000": // as in many guides
		text, note = k.standard, "the size is in bytes, and 300000 entries take "+k.standard
	case text == c.used[key]:
	case strings.HasPrefix(key, "storePath"):
		note = "if the broker already has messages, stop it and move its files to the new path first; otherwise it will not find them"
	case strings.HasPrefix(key, "mappedFileSize"):
		note = "only for a new store: RocketMQ cannot load existing files of another size, so otherwise delete the line"
	}
	f.Fix, f.Advice = key+"="+escape(text), strings.Trim(f.Advice+"; "+note, "; ")
	return text
}

var numberWithUnit = regexp.MustCompile(`^(\d+(?:\.\d+)?) *([a-z]*)$`)

// guessNumber converts text such as "4*1024", "0.75", "1,000" or "1g" to the plain integer that
// RocketMQ expects for key. It returns text if no conversion applies.
func guessNumber(key, text string) string {
	units := map[string]float64{"": 1, "l": 1}
	switch {
	case key == "fileReservedTime":
		units["h"], units["d"] = 1, 24
	case strings.HasSuffix(key, "Ratio"):
		if x, err := strconv.ParseFloat(text, 64); err == nil && x > 0 && x < 1 {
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
		units["ms"], units["s"] = 1, 1000
	}
	product := 1.0
	for factor := range strings.SplitSeq(strings.NewReplacer(",", "", "_", "").Replace(text), "*") {
		m := numberWithUnit.FindStringSubmatch(strings.TrimSpace(factor))
		if m == nil || units[m[2]] == 0 {
			return text
		}
		x, _ := strconv.ParseFloat(m[1], 64)
		product *= x * units[m[2]]
	}
	if product >= 1<<53 {
		return text
	}
	return strconv.FormatFloat(math.Ceil(product), 'f', 0, 64)
}
