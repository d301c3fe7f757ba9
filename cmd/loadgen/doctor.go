package main

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"commitlab/bench/host"
	"commitlab/bench/report"
	"commitlab/bench/study"
)

// doctorCommand judges the machine.
type doctorCommand struct {
	Dir    string `default:"." predictor:"dir" help:"Directory whose disk is to be measured."`
	Format string `default:"text" enum:"text,json" help:"text or json."`
	Fix    bool   `help:"Print only the commands that mend what can be mended, for a shell; runs none of them."`
}

// Run prints the findings, the worst first. A machine on which a run would
// fail makes it exit with 1.
func (c *doctorCommand) Run(ctx context.Context, con console) error {
	facts := host.Collect(c.Dir)
	findings := append(study.Calibrate(ctx, facts).Check(facts), peerFinding(ctx))
	for _, path := range append(study.StaleStores(c.Dir), study.StaleStores(filepath.Join(c.Dir, "results"))...) {
		findings = append(findings, host.Finding{
			Severity: host.Note, What: "a run that was killed left its store in " + path, Why: "it takes disk space",
			Advice: report.Quote([]string{"rm", "-r", path}) + ", or let the next run with its store there remove it",
			Fix:    report.Quote([]string{"rm", "-r", path}),
		})
	}
	if err := c.print(con, findings); err != nil {
		return err
	}
	for _, f := range findings {
		if f.Severity == host.Problem {
			return fmt.Errorf("a run in %s would not measure what it says: %s", c.Dir, f.What)
		}
	}
	return nil
}

func (c *doctorCommand) print(con console, findings []host.Finding) error {
	if c.Format == "json" {
		return encode(con.stdout, findings)
	}
	var b strings.Builder
	for _, f := range findings {
		switch {
		case !c.Fix:
			b.WriteString(report.Wrap(fmt.Sprintf("%s: %s\n  why:  %s\n", f.Severity, f.What, f.Why)))
			if f.Advice != "" {
				b.WriteString(report.Wrap(fmt.Sprintf("  mend: %s\n", f.Advice)))
			}
		case f.Fix != "":
			fmt.Fprintf(&b, "# %s\n%s\n", strings.ReplaceAll(report.Wrap(f.What), "\n", "\n#"), f.Fix)
		}
	}
	if b.Len() == 0 {
		b.WriteString("# no command mends what was found\n")
	}
	_, err := io.WriteString(con.stdout, b.String())
	return err
}
