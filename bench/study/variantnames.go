package study

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// maxVariantName is the length of the longest generated name that reads well in a table.
const maxVariantName = 24

// shortenNames renames the variants of the last of configs, unless names with all their settings fit a table. It
// keeps the settings in which they differ, or else only the values of those. If even that is too long, it numbers
// them. A report lists the settings of each name.
func shortenNames(variants, configs []Config, settings []string) {
	if len(variants) < 2 {
		return
	}
	original, others := configs[len(configs)-1], configs[:len(configs)-1]
	base := cmp.Or(original.repeats, original.Name)
	var keys []string // of the settings that differ
	for _, setting := range settings {
		key, _, _ := strings.Cut(setting, "=")
		if slices.ContainsFunc(variants, func(c Config) bool { return c.Set[key] != variants[0].Set[key] }) {
			keys = append(keys, key)
		}
	}
	if len(keys) == 0 { // the plan reports the repeated name
		return
	}
	describe := func(i int, word func(key, value string) string) string {
		var words []string
		for _, key := range keys {
			words = append(words, word(key, variants[i].Set[key]))
		}
		return strings.Join(words, "+")
	}
	prefix := "" // values alone do not say what they belong to
	if len(others) > 0 || len(keys) == 1 {
		prefix = base + "+"
	}
	for _, nameOf := range []func(int) string{
		func(i int) string { return variants[i].Name },
		func(i int) string { return describe(i, func(key, value string) string { return key + "=" + value }) },
		func(i int) string { return prefix + describe(i, valueWord) },
		func(i int) string { return fmt.Sprintf("%s-v%d", base, i+1) },
	} {
		var names []string
		for i := range variants {
			name := safeName(nameOf(i))
			isTaken := slices.Contains(names, name) || slices.ContainsFunc(others, func(c Config) bool { return c.Name == name })
			if len(name) <= maxVariantName && !isTaken {
				names = append(names, name)
			}
		}
		if len(names) == len(variants) {
			for i, name := range names {
				variants[i] = variants[i].renamed(name)
			}
			return
		}
	}
}

// valueWord returns the value of a setting. That of a switch would say nothing, so it returns its key.
func valueWord(key, value string) string {
	switch value {
	case "on", "true":
		return key
	case "off", "false":
		return "no-" + key
	}
	return value
}
