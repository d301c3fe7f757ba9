package result

import (
	"archive/tar"
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/ulikunitz/xz"
)

// pack returns a compressed archive of files that hold zeros.
func pack(t *testing.T, headers ...tar.Header) []byte {
	t.Helper()
	var b bytes.Buffer
	compressed, err := xz.WriterConfig{DictCap: 4096}.NewWriter(&b)
	must(t, err)
	archive := tar.NewWriter(compressed)
	for _, h := range headers {
		must(t, archive.WriteHeader(&h))
		_, err := archive.Write(make([]byte, h.Size))
		must(t, err)
	}
	must(t, archive.Close())
	must(t, compressed.Close())
	return b.Bytes()
}

func TestHostileArchiveIsRefused(t *testing.T) {
	const maxBytes = 8 << 10
	sound := pack(t, tar.Header{Name: "./runs/a", Size: 10}, tar.Header{Name: "runs/link", Typeflag: tar.TypeSymlink, Linkname: "/etc"})
	if files, err := unpack(bytes.NewReader(sound), maxBytes); err != nil || len(files) != 1 || files["runs/a"] == nil {
		t.Errorf("got %v, %v; want the file without the link", files, err)
	}
	for _, c := range []struct {
		name, want string
		archive    []byte
	}{
		{"name above", "leaves the result", pack(t, tar.Header{Name: "runs/../../victim"})},
		{"absolute name", "leaves the result", pack(t, tar.Header{Name: "/victim"})},
		{"large file", "more than 8192 bytes", pack(t, tar.Header{Name: "a", Size: maxBytes + 1})},
		{"many files", "more than 8192 bytes", pack(t, slices.Repeat([]tar.Header{{Name: "a"}}, 20)...)},
		{"cut behind the last file", "EOF", sound[:len(sound)-4]},
		{"cut in the middle", "EOF", sound[:len(sound)/2]},
		{"empty", "EOF", nil},
	} {
		if _, err := unpack(bytes.NewReader(c.archive), maxBytes); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: error %v, want one with %q", c.name, err, c.want)
		}
	}
}
