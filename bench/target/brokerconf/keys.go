package brokerconf

import (
	_ "embed"
	"fmt"
	"math"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"
)

// Version is a release line of RocketMQ.
type Version string

// These are the supported versions. Their keys and defaults are those of 4.9.8 and 5.5.1.
const (
	V4 Version = "4.9"
	V5 Version = "5"
)

// ParseVersion parses a RocketMQ version. It returns V4 for "4", "4.9", "4.9.8" and "v4", and V5
// for "5", "5.5", "5.5.1" and "v5".
func ParseVersion(text string) (Version, error) {
	switch text {
	case "4", "4.9", "4.9.8", "v4":
		return V4, nil
	case "5", "5.5", "5.5.1", "v5":
		return V5, nil
	}
	return "", fmt.Errorf("unknown RocketMQ version %q; want 4.9 or 5", text)
}

var (
	//go:embed keys-v4.txt
	keysV4 string
	//go:embed keys-v5.txt
	keysV5 string

	keyTables = sync.OnceValue(func() map[Version]table {
		return map[Version]table{V4: parseTable(keysV4), V5: parseTable(keysV5)}
	})
)

// table holds the configuration keys that one RocketMQ version recognizes.
type table map[string]keyInfo

// keyInfo holds the type and the default value of a setting.
type keyInfo struct {
	component    string // what reads it: store, broker (with its network layer) or extension
	kind         string // int, long, double, boolean, string, or an enumeration's constants with commas
	defaultValue string // the default; empty if it comes from the host's name, address or environment
	acceptsIndex bool   // an enumeration that also accepts the index of a constant
	mayBeSecret  bool   // free text that may hold a password, so it is neither checked nor shown
}

func (v Version) keys() table { return keyTables()[v] }

// cpuDependentDefaults holds the defaults that depend on the number of CPUs, for this machine.
var cpuDependentDefaults = func(cpus int) map[string]int {
	return map[string]int{
		"sendMessageThreadPoolNums":         min(cpus, 4),
		"putMessageFutureThreadPoolNums":    min(cpus, 4),
		"pullMessageThreadPoolNums":         16 + 2*cpus,
		"litePullMessageThreadPoolNums":     16 + 2*cpus,
		"processReplyMessageThreadPoolNums": 16 + 2*cpus,
		"queryMessageThreadPoolNums":        8 + cpus,
		"heartbeatThreadPoolNums":           min(cpus, 32),
		"endTransactionThreadPoolNums":      max(8+2*cpus, 4*min(cpus, 4)),
		"clientCallbackExecutorThreads":     cpus,
	}
}(runtime.NumCPU())

// nonSecretKey matches the string settings outside the store that hold no secret.
var nonSecretKey = regexp.MustCompile(`^(broker(Cluster)?Name|brokerIP\d|(namesrv|controller)Addr|bindAddress)$`)

// parseTable parses keys-v4.txt or keys-v5.txt. Each line has these fields, separated by tabs: a
// key, the component that reads it, its type, and its default value.
func parseTable(text string) table {
	t := make(table)
	for line := range strings.Lines(text) {
		fields := append(strings.Split(strings.TrimSpace(line), "\t"), "") // the default may be missing
		key := fields[0]
		k := keyInfo{component: fields[1], kind: fields[2], defaultValue: fields[3]}
		k.acceptsIndex = key == "metricsExporterType" || key == "tieredStorageLevel"
		k.mayBeSecret = k.kind == "string" && k.component != "store" && !nonSecretKey.MatchString(key)
		if n, ok := cpuDependentDefaults[key]; ok {
			k.defaultValue = strconv.Itoa(n)
		}
		t[key] = k
	}
	return t
}

var javaDouble = regexp.MustCompile(`^[+-]?(NaN|Infinity|(` +
	`(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?|` + // decimal
	`0[xX]([[:xdigit:]]+\.?[[:xdigit:]]*|\.[[:xdigit:]]+)[pP][+-]?\d+` + // hexadecimal
	`)[fFdD]?)$`)

// parse converts text to the key's type in the same way as a broker. It returns the value in
// canonical form, such as "72" for "072". ok is false if a broker cannot convert the text and
// therefore ignores the line.
func (k keyInfo) parse(v Version, text string) (canonical string, ok bool) {
	switch k.kind {
	case "boolean":
		return strconv.FormatBool(strings.EqualFold(text, "true")), true
	case "int", "long":
		n, err := strconv.ParseInt(strings.Map(asciiDigit, text), 10, 64)
		fits := k.kind == "long" || n == int64(int32(n)) // a Java int has 32 bits
		return strconv.FormatInt(n, 10), err == nil && fits
	case "double":
		return parseDouble(javaTrim(text))
	}
	// The setting is a string or an enumeration. For an enumeration, k.kind lists the constants.
	// A few enumerations also accept an index into that list.
	constants := strings.Split(k.kind, ",")
	if n, err := strconv.ParseInt(strings.Map(asciiDigit, text), 10, 32); err == nil && k.acceptsIndex {
		if n < 0 || int(n) >= len(constants) {
			n = 0 // an index out of range selects the first constant
		}
		return constants[n], true
	}
	if v != V4 { // 4.9 keeps the white space around a value
		text = javaTrim(text)
	}
	return text, k.kind == "string" || slices.Contains(constants, text)
}

// parseDouble returns the canonical form of a Java double, and whether text is one.
func parseDouble(text string) (string, bool) {
	if !javaDouble.MatchString(text) {
		return "", false
	}
	if strings.HasSuffix(text, "NaN") {
		return "NaN", true
	}
	x, _ := strconv.ParseFloat(strings.TrimRight(text, "fFdD"), 64) // an overflow gives infinity
	switch {
	case math.IsInf(x, 1):
		return "Infinity", true
	case math.IsInf(x, -1):
		return "-Infinity", true
	}
	text = strconv.FormatFloat(x, 'f', -1, 64)
	if !strings.Contains(text, ".") {
		text += ".0" // as Java prints a whole number
	}
	return text, true
}

// javaTrim is Java's String.trim, which also removes control characters.
func javaTrim(text string) string {
	return strings.TrimFunc(text, func(r rune) bool { return r <= ' ' })
}

// asciiDigit converts a Unicode digit, such as a full-width digit, to ASCII, because Java accepts
// such digits in an integer. It returns other characters unchanged.
func asciiDigit(r rune) rune {
	const maxJavaChar = 0xffff
	if r > maxJavaChar || !unicode.IsDigit(r) {
		return r
	}
	// Unicode stores each set of digits in order from 0 to 9, so walk back to a zero. Sets may be
	// adjacent, and then the walk ends at the zero of an earlier set; hence the modulo.
	zero := r
	for unicode.IsDigit(zero - 1) {
		zero--
	}
	return '0' + (r-zero)%10
}
