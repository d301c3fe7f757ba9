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

// Decompress is like NewReader, but first decompresses gzip data.
func Decompress(r io.Reader) (io.Reader, error) {
	text, _, err := decompress(r)
	return text, err
}

func decompress(r io.Reader) (text io.Reader, compressed bool, err error) {
	buffered := bufio.NewReaderSize(r, 64<<10)
	const gzipMagic = "\x1f\x8b"
	magic, _ := buffered.Peek(len(gzipMagic)) // a file that is too short or unreadable is not gzip data
	if string(magic) != gzipMagic {
		return NewReader(buffered), false, nil
	}
	unpacked, err := gzip.NewReader(buffered)
	if err != nil {
		return nil, true, fmt.Errorf(corruptGzip, err)
	}
	return NewReader(gzipReader{unpacked}), true, nil
}

const corruptGzip = "the gzip data is truncated or corrupt: %w"

// A gzipReader says in its errors what is wrong.
type gzipReader struct{ io.Reader }

func (r gzipReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if err != nil && err != io.EOF {
		err = fmt.Errorf(corruptGzip, err)
	}
	return n, err
}

// readHead returns the start of a file's text, as Decompress does. After an error, it returns what was
// read until then.
func readHead(path string) (head []byte, compressed bool) {
	f, err := os.Open(path)
	if err != nil {
		return nil, false
	}
	defer f.Close()
	text, compressed, err := decompress(f)
	if err == nil {
		head, _ = io.ReadAll(io.LimitReader(text, headBytes))
	}
	return head, compressed
}
