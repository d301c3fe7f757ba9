package brokerconf

import (
	"regexp"
	"strings"
)

// foreignFormats describes the typical line of files that are mistaken for a broker.conf. A line
// counts for the first format that it matches.
var foreignFormats = []struct {
	name string
	line *regexp.Regexp
}{
	{"a log", regexp.MustCompile(`^\[?\d{4}[-/]\d\d[-/]\d\d[ T]\d\d:\d\d|^at [\w.$/]+\(`)},
	{"an HdrHistogram log", regexp.MustCompile(`,HIST`)},
	{"JSON", regexp.MustCompile(`^([{}\]]|\[$|".*"\s*:)`)},
	{"XML or HTML", regexp.MustCompile(`^<[\w?!/]`)},
	{"a shell script", regexp.MustCompile(`^(#!/|export |if \[|fi$|[A-Z][A-Z_]+=)`)},
	{"YAML", regexp.MustCompile(`^(---|- |[\w.-]+:( |$))`)},
	{"the properties of another program", regexp.MustCompile(`^[\w-]+(\.[\w-]+)+\s*=`)},
}

var leadingKey = regexp.MustCompile(`^\x{feff}?([\w.-]+)`)

// foreignFormat guesses what a text is if it is not a broker.conf, and returns "" otherwise. Java
// accepts almost any text as properties, so the guess rests on how many lines have RocketMQ's keys.
// A few lines with unknown keys, or none at all, count as a broker.conf.
func foreignFormat(data []byte) string {
	var ours, others int
	counts := make(map[string]int)
	for offset := 0; offset < min(len(data), 64<<10); {
		var line string
		line, offset = cutLine(data, offset)
		line = strings.TrimSpace(line)
		if m := leadingKey.FindStringSubmatch(line); m != nil && !strings.Contains(m[1], ".") && nearestKey(m[1]) != "" {
			ours++
			continue
		}
		if line != "" && line[0] != '#' && line[0] != '!' {
			others++
		}
		for _, format := range foreignFormats {
			if format.line.MatchString(line) {
				counts[format.name]++
				break
			}
		}
	}
	guess, most := "", ours
	for _, format := range foreignFormats {
		if counts[format.name] > most {
			guess, most = format.name, counts[format.name]
		}
	}
	if guess == "" && ours == 0 && others > 3 {
		return "some other text, without any key of RocketMQ"
	}
	return guess
}
