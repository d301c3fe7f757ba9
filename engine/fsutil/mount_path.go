package fsutil

import "strings"

var mountEscapes = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\043`, "#", `\134`, `\`)

// UnescapeMountPath reverses the octal escapes that the kernel writes in the paths of a mount table.
func UnescapeMountPath(path string) string { return mountEscapes.Replace(path) }
