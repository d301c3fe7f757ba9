package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"commitlab/bench/machine/host"
	"commitlab/bench/report"
	"commitlab/bench/target/brokerconf"
)

// checkFile examines a broker.conf and prints the findings. It returns an error (exit code 1) if
// a finding is not harmless.
func (c *doctorCommand) checkFile(con console) error {
	version, err := brokerconf.ParseVersion(cmp.Or(c.RocketMQ, string(brokerconf.V5)))
	if err != nil {
		return usage(fmt.Errorf("--rocketmq: %w", err))
	}
	file, err := brokerconf.Load(c.File)
	if err != nil {
		return usage(err)
	}
	memory := int64(c.Memory)
	if memory == 0 {
		memory, _, _ = host.Memory() // if it is unknown, the output says that it was not checked
	}
	r := file.Examine(version, memory)
	if c.Format == "json" {
		err = encode(con.stdout, r)
	} else {
		_, err = io.WriteString(con.stdout, c.describe(r))
	}
	if problems := r.Problems(); err == nil && len(problems) > 0 {
		return fmt.Errorf("%s has a problem in %s", c.File, lineList(problems))
	}
	return err
}

// lineList returns the lines of the findings in ascending order, as in "lines 2, 5".
func lineList(findings []brokerconf.Finding) string {
	var lines []int
	for _, f := range findings {
		lines = append(lines, f.Line)
	}
	slices.Sort(lines)
	if lines = slices.Compact(lines); len(lines) == 1 {
		return fmt.Sprint("line ", lines[0])
	}
	var texts []string
	for _, line := range lines[:min(len(lines), maxListed)] {
		texts = append(texts, strconv.Itoa(line))
	}
	if len(lines) > maxListed {
		texts = append(texts, "and more")
	}
	return "lines " + strings.Join(texts, ", ")
}

// summary returns one line that counts the problems by their consequence.
func summary(r brokerconf.Report) string {
	problems := r.Problems()
	if len(problems) == 0 {
		return fmt.Sprintf("No problem was found for RocketMQ %s.", r.RocketMQ)
	}
	var counts []string
	for i, first := 1, 0; i <= len(problems); i++ {
		if i == len(problems) || problems[i].Consequence != problems[first].Consequence {
			counts = append(counts, fmt.Sprintf("%d %s", i-first, problems[first].Consequence))
			first = i
		}
	}
	return fmt.Sprintf("Problems with RocketMQ %s: %s.", r.RocketMQ, strings.Join(counts, ", "))
}

// mainSettings lists the settings that the text output shows even if they have the default value.
var mainSettings = []string{
	"brokerRole", "flushDiskType", "fileReservedTime", "mappedFileSizeCommitLog", "transientStorePoolEnable", "warmMapedFileEnable",
	"waitTimeMillsInSendQueue",
}

// maxListed is the maximum number of items that the text output shows in one list, such as the list
// of findings. For a longer list, the output says how many items were omitted.
const maxListed = 40

// describe formats the report as text. The text has a summary, the problems, one line for the
// harmless findings, and the settings that differ from their defaults or are in mainSettings.
func (c *doctorCommand) describe(r brokerconf.Report) string {
	var b strings.Builder
	say := func(format string, args ...any) { b.WriteString(report.Wrap(fmt.Sprintf(format, args...)) + "\n") }

	say("%s", summary(r))
	if c.RocketMQ == "" {
		say("(for a 4.x broker, add --rocketmq 4.9)")
	}
	problems := r.Problems()
	for i, f := range problems {
		if i == maxListed {
			say("\n%d more findings are not shown. Use --format json to see all findings.", len(problems)-i)
			break
		}
		say("\nline %d, %s: %s\n  why:     %s\n  effect:  %s", f.Line, f.Consequence, cmp.Or(f.Key, "unrecognized text"), f.Problem, f.Effect)
		label := "fix: "
		if f.Fix != "" {
			fmt.Fprintf(&b, "  fix:     %s\n", f.Fix) // not wrapped, so that it can be copied
			label = "note:"
		}
		if f.Advice != "" {
			say("  %s    %s", label, f.Advice)
		}
	}
	if harmless := r.Findings[len(problems):]; len(harmless) > 0 {
		say("\nHarmless mistakes, which --format json explains: %s.", lineList(harmless))
	}

	say("\nMain and changed settings (use --format json to list all settings):")
	for _, s := range r.Settings {
		switch changed := s.Value != s.Default; {
		case changed && s.Line > 0 && s.Default == "":
			fmt.Fprintf(&b, "  %-44s line %d\n", s.Key+"="+s.Value, s.Line)
		case changed && s.Line > 0:
			fmt.Fprintf(&b, "  %-44s line %d, default %s\n", s.Key+"="+s.Value, s.Line, s.Default)
		case changed && (s.Key == "storePathCommitLog" || !strings.HasPrefix(s.Key, "storePath")):
			fmt.Fprintf(&b, "  %-44s derived from another setting\n", s.Key+"="+s.Value)
		case slices.Contains(mainSettings, s.Key):
			fmt.Fprintf(&b, "  %-44s default\n", s.Key+"="+s.Value)
		}
	}
	if r.LockedBytes > 0 {
		locked, total := r.FormatMemory()
		switch {
		case c.Memory > 0:
			say("\nThe store locks at least %s of memory, and the broker has %s.", locked, total)
		case r.MemoryBytes > 0:
			say("\nThe store locks at least %s of memory, and this machine has %s. If the broker runs on another machine, give that machine's memory size with --memory.", locked, total)
		default:
			say("\nThe store locks at least %s of memory. To check that the broker has enough memory, give its memory size with --memory.", locked)
		}
	}
	return b.String()
}
