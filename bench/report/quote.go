package report

import (
	"path/filepath"
	"slices"
	"strings"
)

// Quote joins words into a command line, quoting them as a POSIX shell requires.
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

// withoutPaths replaces each absolute path in a command with its base name, because paths on the
// original machine are of no use for repeating the command elsewhere.
func withoutPaths(command []string) []string {
	out := slices.Clone(command)
	for i, word := range out {
		if filepath.IsAbs(word) {
			out[i] = filepath.Base(word)
		}
	}
	return out
}
