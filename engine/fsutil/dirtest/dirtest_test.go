package dirtest

import (
	"maps"
	"os"
	"testing"
)

func TestChecksum_SeesEveryKindOfChange(t *testing.T) {
	for name, change := range map[string]func() error{
		"contents":      func() error { return os.WriteFile("store/file", []byte("b"), 0o644) },
		"size":          func() error { return os.Truncate("store/file", 1<<20) },
		"mode":          func() error { return os.Chmod("store/file", 0o400) },
		"name":          func() error { return os.Rename("store/file", "store/other") },
		"new directory": func() error { return os.Mkdir("store/new", 0o755) },
		"linked file":   func() error { return os.WriteFile("outside", []byte("b"), 0o644) },
		"link's target": func() error { return os.Remove("outside") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for _, err := range []error{
				os.Mkdir("store", 0o755),
				os.WriteFile("store/file", []byte("a"), 0o644),
				os.WriteFile("outside", []byte("a"), 0o644),
				os.Symlink("../outside", "store/link"),
				os.Symlink(".", "store/cycle"),
			} {
				if err != nil {
					t.Fatal(err)
				}
			}
			before := Checksum(t, "store")
			Unchanged(t, "store", func() {})
			if err := change(); err != nil {
				t.Fatal(err)
			}
			if maps.Equal(before, Checksum(t, "store")) {
				t.Errorf("the checksum did not change: %v", before)
			}
		})
	}
}
