package main

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"commitlab/bench/study"
)

// listCommand shows what can be named.
type listCommand struct {
	Format string `default:"text" enum:"text,json" help:"text or json."`
}

// Run prints scenarios, configurations, options and studies.
func (c *listCommand) Run(con console) error {
	known, err := study.Known()
	if err != nil {
		return err
	}
	if c.Format == "json" {
		return encode(con.stdout, known)
	}
	return con.text(func(w io.Writer) error { return printCatalog(w, known) })
}

func printCatalog(out io.Writer, c study.Catalog) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	entries := func(heading string, all []study.Entry) {
		fmt.Fprintln(w, heading)
		for _, e := range all {
			fmt.Fprintf(w, "  %s\t%s\n", strings.Join(strings.Fields(e.Name+" "+e.Example), "="), e.Doc)
		}
	}
	entries("Scenarios (--scenario)", c.Scenarios)
	entries("\nOperations that they time, as reports name them", c.Operations)
	var configs []study.Entry
	for _, named := range c.Configurations {
		configs = append(configs, named.Entry)
	}
	entries("\nConfigurations (--config)", configs)
	entries("\nPressure (--pressure KIND=…,KIND=…)", c.Pressure)
	entries("\nBuilt-in studies (loadgen study NAME)", c.Studies)
	fmt.Fprintln(w, "\nOptions (--set NAME=VALUE) with their defaults")
	for _, o := range c.Options {
		fmt.Fprintf(w, "  %s  %s\n    %s\n    takes %s; acts in package %s; in RocketMQ: %s\n", o.Name, o.Default, o.Doc, o.Takes, o.Package, cmp.Or(o.RocketMQ, "–"))
		fmt.Fprintf(w, "    study of the default: %s\n", cmp.Or(o.Study, "none: tuned and rocketmq have the same"))
	}
	fmt.Fprintln(w, "\nWhat configurations set; one that is another program also takes its store's own settings by their names")
	for _, named := range c.Configurations {
		fmt.Fprintf(w, "  %s\t%s\n", named.Name, cmp.Or(settings(named.Set), "nothing: all defaults"))
	}
	fmt.Fprintln(w, "\nWhat the store does otherwise than RocketMQ under the configurations with its name")
	for _, difference := range c.Differences {
		fmt.Fprintf(w, "  %s\n", difference)
	}
	return w.Flush()
}

// settings writes options as a study file and --set take them.
func settings(set map[string]string) string {
	var words []string
	for _, name := range slices.Sorted(maps.Keys(set)) {
		words = append(words, name+"="+set[name])
	}
	return strings.Join(words, " ")
}
