package main

import (
	"fmt"

	"commitlab/bench/brokerconf"
	"commitlab/bench/peer"
	"commitlab/bench/study"
)

// versionFlag holds the --rocketmq flag, which selects the version of RocketMQ to run.
type versionFlag struct {
	RocketMQ string `name:"rocketmq" placeholder:"4.9|5" help:"Version of RocketMQ to run. The default is 5 if --config gives a broker.conf, and 4.9 if it gives one of the rocketmq-java configurations."`
}

// config parses arg, a value of the --config flag. If the configuration uses the real RocketMQ,
// config also applies the version given by --rocketmq.
func (f versionFlag) config(arg string) (study.ConfigSpec, error) {
	c := study.ParseConfig(arg)
	if f.RocketMQ == "" {
		return c, nil
	}
	v, err := brokerconf.ParseVersion(f.RocketMQ)
	if err != nil {
		return c, fmt.Errorf("--rocketmq: %w", err)
	}
	if named, _ := peer.FindConfig(c.Name); c.Conf != "" || named.Options.Generation != "" {
		c.Set = map[string]string{"generation": v.Generation()}
	}
	return c, nil
}
