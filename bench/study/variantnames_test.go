package study

import (
	"strings"
	"testing"
)

func TestVary_GivesNamesThatFitATable(t *testing.T) {
	for _, c := range []struct{ configs, settings, want string }{
		{"tuned", "populate=window,none", "tuned+populate=window tuned+populate=none"},
		{"tuned", "coldRead=direct,fault populate=window,none", "direct+window direct+none fault+window fault+none"},
		{"plain,tuned", "coldRead=direct,fault populate=window,none",
			"plain tuned+direct+window tuned+direct+none tuned+fault+window tuned+fault+none"},
		{"tuned", "coldRead=direct flushInterval=1s,2s", "flushInterval=1s flushInterval=2s"},
		{"broker,broker", "sendMessageThreadPoolNums=1,16", "broker broker+1 broker+16"},
		{"tuned", "warmUp=on,off coldRead=direct,fault", "warmUp+direct warmUp+fault no-warmUp+direct no-warmUp+fault"},
		{"tuned", "appendCRC=on,off consumeQueueExt=on,off", "tuned-v1 tuned-v2 tuned-v3 tuned-v4"},
		{"tuned,tuned", "populateWindowBytes=128MiB", "tuned tuned+populateWindowBytes=128MiB"}, // there is room for one
	} {
		var s Spec
		s.SelectConfigs(strings.Split(c.configs, ","))
		base := s.Configs[len(s.Configs)-1].Base
		err := s.Vary(strings.Fields(c.settings))
		var names []string
		for _, config := range s.Configs {
			names = append(names, config.Name)
		}
		if got := strings.Join(names, " "); err != nil || got != c.want || s.Configs[len(names)-1].baseName() != base {
			t.Errorf("%s with %s: got %q, %v; want %q", c.configs, c.settings, got, err, c.want)
		}
	}
}
