package commandline

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

var repository = os.DirFS("../../..")

var (
	// link matches a Markdown link or an image, unless it is a URL. The groups are the path and the anchor.
	link = regexp.MustCompile(`(?:\]\(|src=")([^:#)"]*)(?:#([^)"]*))?[)"]`)
	// commandPath matches a path of this repository in a command.
	commandPath = regexp.MustCompile(`[ ,](?:\./)?((?:bench|cmd|engine|profiles|scripts|results/reference-)[\w.-]*/[\w./-]*\w)`)
	command     = regexp.MustCompile(`(?m)^ {4,}\S.*`)
	heading     = regexp.MustCompile(`(?m)^#+ (.*)`)
	punctuation = regexp.MustCompile(`[^\w -]`)
)

func TestArchive_HasWhatItsDocumentsReferTo(t *testing.T) {
	archived := archivedPaths(t)
	if !archived["README.md"] {
		t.Fatal("the archive has no README.md")
	}
	for document := range archived {
		if path.Ext(document) != ".md" {
			continue
		}
		text := read(t, document)
		for _, m := range link.FindAllStringSubmatch(text, -1) {
			target, anchor := document, m[2]
			if m[1] != "" {
				target = path.Join(path.Dir(document), m[1])
			}
			if !archived[target] {
				t.Errorf("%s links to %s, which is not in the archive", document, target)
			} else if anchor != "" && !slices.Contains(anchors(read(t, target)), anchor) {
				t.Errorf("%s links to %s, which has no heading #%s", document, target, anchor)
			}
		}
		for _, line := range command.FindAllString(text, -1) {
			for _, m := range commandPath.FindAllStringSubmatch(line, -1) {
				if !archived[m[1]] {
					t.Errorf("a command in %s uses %s, which is not in the archive", document, m[1])
				}
			}
		}
	}
}

// archivedPaths returns the files and directories that GoReleaser puts next to the commands.
func archivedPaths(t *testing.T) map[string]bool {
	var config struct{ Archives []struct{ Files []string } }
	if err := yaml.Unmarshal([]byte(read(t, ".goreleaser.yaml")), &config); err != nil {
		t.Fatal(err)
	}
	paths := make(map[string]bool)
	for _, pattern := range config.Archives[0].Files {
		matches, err := fs.Glob(repository, pattern)
		if len(matches) == 0 {
			t.Fatalf("%s matches no file: %v", pattern, err)
		}
		for _, match := range matches {
			err := fs.WalkDir(repository, match, func(name string, _ fs.DirEntry, err error) error {
				paths[name] = true
				return err
			})
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	return paths
}

// anchors returns the names that GitHub gives to the headings of a document.
func anchors(text string) (names []string) {
	for _, m := range heading.FindAllStringSubmatch(text, -1) {
		names = append(names, strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-"))
	}
	return names
}

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := fs.ReadFile(repository, name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
