package main

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"commitlab/bench/peer"
	"commitlab/bench/pressure"
	"commitlab/bench/scenario"
	"commitlab/bench/study"

	"github.com/google/go-cmp/cmp"
)

// readmeBlocks returns the indented blocks of the README that are in no fence, without
// their indentation.
func readmeBlocks(t *testing.T) []string {
	t.Helper()
	text, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	var blocks []string
	inside, fenced := false, false
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, "```") {
			fenced = !fenced
		}
		code, ok := strings.CutPrefix(line, "    ")
		ok = ok && !fenced
		switch {
		case ok && !inside:
			blocks = append(blocks, code)
		case ok:
			blocks[len(blocks)-1] += code
		}
		inside = ok
	}
	return blocks
}

// Goal: every command of the README works. Method: run its loadgen commands in process,
// shortened; plan the studies (below); those of report are run by its own test, go test
// by CI.
func TestReadmeCommandsWork(t *testing.T) {
	elsewhere := regexp.MustCompile(`^(go test \./(\.\.\.|bench .*)|go run \./cmd/loadgen( study .*)?|go run \./cmd/report .*|scripts/before-after\.sh .*)$`)
	ran := 0
	for _, block := range readmeBlocks(t) {
		for line := range strings.Lines(block) {
			line, _, _ = strings.Cut(line, "#")
			line = strings.TrimSpace(line)
			if elsewhere.MatchString(line) {
				continue
			}
			args, ok := strings.CutPrefix(line, "go run ./cmd/loadgen ")
			if !ok {
				t.Errorf("no test runs the README's line %q", line)
				continue
			}
			words := strings.Fields(args)
			t.Run(strings.Join(words, " "), func(t *testing.T) {
				t.Setenv(asProgram, "1") // for the processes that torture starts
				shorter := map[string]string{"200000": "2000", "5s": "200ms", "200": "1", "/tmp/torture": filepath.Join(t.TempDir(), "torture")}
				if words[0] == "run" {
					words = append(words, "--out", filepath.Join(t.TempDir(), "run"), "--quiet",
						"--set", "commitLogFileBytes=1MiB", "--set", "maxBodyBytes=8KiB")
				}
				if words[0] == "capacity" { // one round; testdata/script/capacity.txtar has whole searches
					words = append(words, "--out", t.TempDir(), "--duration", "50ms", "--from", "10000", "--limit", "50ms")
				}
				for i, w := range words {
					words[i] = strings.Trim(w, "'")
					if short, ok := shorter[w]; ok {
						words[i] = short
					}
				}
				var stdout, stderr bytes.Buffer
				err := run(t.Context(), words, strings.NewReader(""), &stdout, &stderr)
				if code := exitCode(err); code != 0 && code != exitInvalid || stdout.Len() == 0 {
					t.Errorf("exit code %d, %v; stdout:\n%s\nstderr:\n%s", code, err, &stdout, &stderr)
				}
			})
			ran++
		}
	}
	if ran < 2 {
		t.Errorf("%d loadgen commands found in the README, want the run and the doctor at least", ran)
	}
}

func TestReadmeStudyCanBePlanned(t *testing.T) {
	text, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, found := strings.Cut(string(text), "```yaml\n")
	block, _, closed := strings.Cut(rest, "```")
	if !found || !closed {
		t.Fatal("the README shows no study file")
	}
	plan(t, block)
}

func plan(t *testing.T, text string) {
	t.Helper()
	spec, err := study.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := spec.Plan(study.Room{Disk: 100 << 30}); err != nil {
		t.Fatal(err)
	}
}

// The study within scripts/before-after.sh, with this tree in the place of the old build.
func TestBeforeAfterStudyCanBePlanned(t *testing.T) {
	script, err := os.ReadFile("../../scripts/before-after.sh")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(script), "<<STUDY\n")
	text, _, found := strings.Cut(rest, "\nSTUDY\n")
	if !found {
		t.Fatal("the script holds no study")
	}
	plan(t, strings.NewReplacer("$(nproc)", "2", `, binary: "$old"`, "").Replace(text))
}

// tableNames returns the names in the first column of the first table below a heading,
// in order.
func tableNames(t *testing.T, path, heading string) (names []string) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	_, below, _ := strings.Cut(string(text), heading+"\n")
	_, table, found := strings.Cut(below, "\n|---")
	if !found {
		t.Fatalf("%s has no table below %q", path, heading)
	}
	for line := range strings.Lines(table) {
		if name := strings.Split(line, "`"); strings.HasPrefix(line, "| `") {
			names = append(names, name[1])
		} else if strings.TrimSpace(line) == "" {
			break
		}
	}
	return names
}

// Tables of the documentation that repeat what the code has. The table of scenarios is
// tested in bench/scenario.
func TestTablesOfTheDocumentationAreThoseOfTheCode(t *testing.T) {
	var configs, peers, kinds, studies []string
	for _, c := range scenario.Configs {
		configs = append(configs, c.Name)
	}
	for _, c := range peer.Configs {
		peers = append(peers, c.Name)
	}
	for _, k := range pressure.Kinds {
		kinds = append(kinds, k.Name)
	}
	for _, s := range study.Named() {
		studies = append(studies, s.Name)
	}

	const readme = "../../README.md"
	check := func(what string, got, want []string) {
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-code +documentation):\n%s", what, diff)
		}
	}
	check("configurations", tableNames(t, readme, "## What the configurations mean"), configs)
	check("configurations of peers", append(tableNames(t, readme, "## Beside the real RocketMQ"),
		tableNames(t, "../../bench/peer/README.md", "## Configurations")...), peers)

	pressures := tableNames(t, readme, "## Under pressure")
	for i, example := range pressures {
		if _, err := pressure.Parse(example); err != nil {
			t.Errorf("the README's example of a pressure: %v", err)
		}
		pressures[i], _, _ = strings.Cut(example, "=")
	}
	check("kinds of pressure", pressures, kinds)

	comment, err := os.ReadFile("../../bench/pressure/doc.go")
	if err != nil {
		t.Fatal(err)
	}
	var listed []string
	for _, m := range regexp.MustCompile(`(?m)^//\t([a-z-]+)  +\S`).FindAllStringSubmatch(string(comment), -1) {
		listed = append(listed, m[1])
	}
	check("kinds of pressure in the package comment", listed[1:], kinds) // behind the header

	named := make(map[string]bool)
	for _, block := range readmeBlocks(t) {
		for _, m := range regexp.MustCompile(`loadgen study ([a-z-]+)(?:\s|$)`).FindAllStringSubmatch(block, -1) {
			named[m[1]] = true
		}
	}
	folklore, err := os.ReadFile("../../results/FOLKLORE.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range regexp.MustCompile(`\[(folklore-[a-z-]+)\]`).FindAllSubmatch(folklore, -1) {
		named[string(m[1])] = true // the README leaves these to that page
	}
	for _, name := range studies {
		if !named[name] && name != "quick" { // quick is what loadgen does without arguments
			t.Errorf("the README shows no command for the built-in study %s", name)
		}
		delete(named, name)
	}
	for name := range named {
		t.Errorf("the README names a built-in study %s, which does not exist", name)
	}

	for _, name := range tableNames(t, "../../results/README.md", "# Results") {
		if _, err := os.Stat(filepath.Join("../../results", name)); err != nil {
			t.Errorf("results/README.md: %v", err)
		}
	}
}
