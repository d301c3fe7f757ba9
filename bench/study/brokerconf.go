package study

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"commitlab/bench/target/brokerconf"
	"commitlab/bench/target/rocketmq"
	"commitlab/bench/workload"
)

// confSettings returns the settings of the broker.conf of c, overridden by c.Set. It never returns
// the file's paths, addresses or secrets. The notes say how the runs will differ from a broker with
// the same file.
func confSettings(c Config, w workload.Spec) (set map[string]string, notes []string, err error) {
	if c.base() != rocketmq.Broker {
		return nil, nil, fmt.Errorf("base: got %q, want %s; "+
			"a broker.conf runs on a whole broker of RocketMQ 5.5.1, and 4.9 is not supported", c.Base, rocketmq.Broker)
	}
	note := func(format string, args ...any) {
		notes = append(notes, filepath.Base(c.Conf)+": "+fmt.Sprintf(format, args...))
	}
	f, err := brokerconf.Load(c.Conf)
	if err != nil {
		return nil, nil, err
	}
	if len(f.Examine(brokerconf.V5, 0).Problems()) > 0 {
		note("some lines do not work as written; see loadgen doctor %s", c.Conf)
	}
	// An override can enable or disable a setting of the file.
	f, err = brokerconf.Parse(f.With(c.Set))
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", c.Conf, err)
	}
	set = f.Broker(brokerconf.V5)
	var omitted []string
	for _, key := range slices.Sorted(maps.Keys(set)) {
		if rocketmq.Replaced(key) {
			omitted = append(omitted, key)
			delete(set, key)
		}
	}
	if len(omitted) > 0 {
		note("the lab has its own values for %s", strings.Join(omitted, ", "))
	}
	maps.Copy(set, c.Set)
	flush := set["flushDiskType"]
	brokerSyncs := flush == "SYNC_FLUSH"
	switch {
	case flush == "" && w.Sync:
		note("the broker runs with SYNC_FLUSH, because the workload has sync: true")
	case flush != "" && brokerSyncs != w.Sync:
		note("the broker runs with %s, although the workload has sync: %t", flush, w.Sync)
	}
	return set, notes, nil
}
