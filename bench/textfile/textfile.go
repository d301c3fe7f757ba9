// Package textfile reads text that was written outside this program, such as a study file. Some
// editors and shells, especially on Windows, start such text with a byte order mark.
package textfile

import (
	"io"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// NewReader returns a reader of the text in r without its byte order mark. If the mark indicates
// UTF-16, the text is converted to UTF-8. Text without a mark is unchanged. The reader buffers its
// input and is not safe for concurrent use.
func NewReader(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}
