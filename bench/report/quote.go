package report

import (
	"path/filepath"
	"slices"
	"strings"
)

// Quote writes a command so that a shell reads it back.
func Quote(words []string) string {
	var quoted []string
	for _, w := range words {
		if w == "" || strings.ContainsFunc(w, needsQuotes) {
			w = "'" + strings.ReplaceAll(w, "'", `'\''`) + "'"
		}
		quoted = append(quoted, w)
	}
	return strings.Join(quoted, " ")
}

func needsQuotes(r rune) bool {
	return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+=./:,@%", r)
}

// withoutPaths leaves of each absolute path in a command its last element: where the
// program lay on the machine helps nobody to repeat it.
func withoutPaths(command []string) []string {
	out := slices.Clone(command)
	for i, word := range out {
		if filepath.IsAbs(word) {
			out[i] = filepath.Base(word)
		}
	}
	return out
}
