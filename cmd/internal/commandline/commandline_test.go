package commandline

import (
	"bytes"
	"os"
	"regexp"
	"strings"
	"testing"
)

// commands is a minimal command line for the test.
type commands struct {
	Flags
	Walk struct {
		Pace string `placeholder:"N%" help:"How fast to go: 5% or more."`
	} `cmd:"" help:"Go on foot."`
}

func TestParse_PrintsHelpAndVersion(t *testing.T) {
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"--help"}, "Go on foot."},
		{[]string{"help", "walk"}, "How fast"},
		{[]string{"--version"}, "walker " + Release + "\ncommit "},
	} {
		var out bytes.Buffer
		p := Program{Name: "walker", Description: "Walks.", Commands: &commands{}, Stdout: &out, Stderr: &out}
		parsed, err := p.Parse(c.args)
		if parsed != nil || err != nil || !strings.Contains(out.String(), c.want) {
			t.Errorf("%v: %v, want %q in\n%s", c.args, err, c.want, &out)
		}
	}
}

func TestRelease_IsTheLatestVersionInTheChangelog(t *testing.T) {
	changelog, err := os.ReadFile("../../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	if latest := regexp.MustCompile(`(?m)^## \d\S*`).Find(changelog); string(latest) != "## "+Release {
		t.Errorf("Release is %s, but the latest entry of CHANGELOG.md is %q", Release, latest)
	}
}
