package study

import (
	"os"
	"testing"
)

func TestSelectConfigs_TellsAProgramFromABrokerConf(t *testing.T) {
	t.Chdir(t.TempDir())
	for content, want := range map[string]bool{"#!/bin/sh\n": true, "\x7fELF": true, "brokerName=a\n": false} {
		if err := os.WriteFile("mine", []byte(content), 0o777); err != nil {
			t.Fatal(err)
		}
		var s Spec
		s.SelectConfigs([]string{"./mine", "mine"})
		for _, c := range s.Configs {
			if got := len(c.Command) > 0; got != want {
				t.Errorf("%q: got %+v", content, c)
			}
		}
	}
}
