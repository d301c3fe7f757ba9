// Package textfile reads text that was written outside this program, such as a study file. Some
// editors and shells, especially on Windows, start such text with a byte order mark. The package
// also recognizes a file that was given in place of another kind, and a misspelled name.
package textfile

import (
	"bufio"
	"compress/gzip"
	"fmt"
	"io"
	"os"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// NewReader returns a reader of the text in r without its byte order mark. If the mark indicates
// UTF-16, the text is converted to UTF-8. Text without a mark is unchanged. The reader buffers its
// input and is not safe for concurrent use.
func NewReader(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}

// maxBytes limits what ReadFile returns, because a small gzip file can expand to fill the memory.
const maxBytes = 1 << 30

// ReadFile returns the text of a file as NewReader does, after decompressing it if it is gzip data.
// A text of more than 1 GiB is an error.
func ReadFile(path string) ([]byte, error) {
	text, compressed, err := readText(path, maxBytes+1) // the extra byte reveals a longer text
	switch {
	case err != nil && compressed:
		return nil, fmt.Errorf("read %s: the gzip data is truncated or corrupt: %w", path, err)
	case err != nil:
		return nil, err
	case len(text) > maxBytes:
		return nil, fmt.Errorf("read %s: the text is larger than 1 GiB", path)
	}
	return text, nil
}

// readText returns at most limit bytes of a file's text, decompressed if the file is gzip data, and
// without a byte order mark. With an error, it returns the text read so far.
func readText(path string, limit int64) (text []byte, compressed bool, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, false, err
	}
	defer f.Close()
	buffered := bufio.NewReader(f)
	var r io.Reader = buffered
	const gzipMagic = "\x1f\x8b"
	magic, _ := buffered.Peek(len(gzipMagic)) // a file that is too short or unreadable is not gzip data
	compressed = string(magic) == gzipMagic
	if compressed {
		r, err = gzip.NewReader(buffered)
		if err != nil {
			return nil, true, err
		}
	}
	text, err = io.ReadAll(io.LimitReader(NewReader(r), limit))
	return text, compressed, err
}
