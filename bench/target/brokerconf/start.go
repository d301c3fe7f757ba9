package brokerconf

// This file finds the settings with which a broker does not start.

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// mustBePositive matches the sizes of the thread pools and queues that every broker creates, and
// the periods of tasks that every broker schedules.
var mustBePositive = regexp.MustCompile(`^(` +
	`(ack|admin|client|consumer|endTransaction|heartbeat|litePull|loadBalance|processReply|pull|put|query|reply|send)` +
	`\w*(ThreadPoolNums|PoolQueueCapacity)|` +
	`(server|client)WorkerThreads|cleanResourceInterval|flushConsumerOffsetInterval)$`)

// addStartFailure reports a problem that keeps the broker from starting. It blames the line of the
// first of the keys that the file sets.
func (c *checker) addStartFailure(problem, advice string, keys ...string) {
	blamed := c.firstEntryOf(keys...)
	// An earlier finding for that line, such as a misread value, already gives the cause and the
	// fix. Change its consequence instead of adding a second finding.
	for i, f := range c.Findings {
		if f.Line == blamed.line && f.Consequence != Harmless && f.Consequence != NoStart {
			c.Findings[i].Consequence = NoStart
			c.Findings[i].Effect = "the broker does not start, because " + problem
			return
		}
	}
	c.addFinding(blamed, Finding{
		Consequence: NoStart,
		Problem:     problem,
		Effect:      "the broker does not start",
		Advice:      advice,
	})
}

// checkStart adds a finding for each setting that keeps the broker from starting.
func (c *checker) checkStart() {
	c.checkPositive()
	controllerMode := c.effective.isTrue("enableControllerMode")
	// The broker checks the ID that it read from the file. c.effective may hold another one,
	// because DLedger (Raft replication) replaces the ID later.
	configuredID := c.settingsAsRead(c.version).number("brokerId")
	if c.effective["brokerRole"] == "SLAVE" && !controllerMode && configuredID <= 0 {
		c.addStartFailure("a slave needs a brokerId above 0",
			"set brokerId=1, or another number that no other slave of this master has", "brokerId", "brokerRole")
	}
	if controllerMode && c.effective.isTrue(enableDLedgerKey) {
		c.addStartFailure("controller mode and DLedger exclude each other",
			"keep either enableControllerMode or "+enableDLedgerKey, "enableControllerMode")
	}
	if !textFormats["messageDelayLevel"].MatchString(c.effective["messageDelayLevel"]) {
		c.addStartFailure("it cannot parse the delays", "delete the line", "messageDelayLevel")
	}
	low, high := c.effective.number("writeBufferLowWaterMark"), c.effective.number("writeBufferHighWaterMark")
	if high > 0 && high < low {
		c.addStartFailure("the high water mark is below the low one",
			"raise it above writeBufferLowWaterMark", "writeBufferHighWaterMark")
	}
	if strings.ContainsAny(c.effective["bindAddress"], " \t#\"'") {
		c.addStartFailure("the value is not an address", "give one IP address of the broker's machine", "bindAddress")
	}
	c.checkNameServers()
	c.checkPorts()
}

// checkPositive adds a finding for each number of threads, queue capacity or task period that is
// not positive. Only serverSelectorThreads may be 0.
func (c *checker) checkPositive() {
	for _, e := range c.entries {
		k, known := c.version.keys()[e.key]
		overriddenLater := c.lastEntry[e.key].line != e.line
		if !known || overriddenLater {
			continue
		}
		n := c.effective.number(e.key)
		notPositive := n <= 0 && mustBePositive.MatchString(e.key)
		negativeSelectors := n < 0 && e.key == "serverSelectorThreads"
		if notPositive || negativeSelectors {
			c.addStartFailure("the value is not positive", "delete the line to get the default, "+k.defaultValue, e.key)
		}
	}
}

// checkNameServers checks that the address of each name server has a port.
func (c *checker) checkNameServers() {
	const key = "namesrvAddr"
	list := c.effective[key]
	// RocketMQ 4.9 parses even an empty list if the file has a line for it.
	brokerParsesList := list != "" || (c.version == V4 && c.lastEntry[key].line > 0)
	if !brokerParsesList {
		return
	}
	for address := range strings.SplitSeq(strings.TrimRight(list, ";"), ";") {
		if _, ok := portOf(address); !ok {
			advice := "set namesrvAddr to " + expectedByKey[key]
			c.addStartFailure("an address does not end with a port number", advice, key)
			return
		}
	}
}

// portOf returns the port of an address HOST:PORT, and whether it has a valid one.
func portOf(address string) (port int64, ok bool) {
	colon := strings.LastIndexByte(address, ':')
	n, err := strconv.ParseUint(address[colon+1:], 10, 16)
	return int64(n), colon >= 0 && err == nil
}

// checkPorts adds a finding if the broker's ports are out of range or collide. Clients use
// listenPort and listenPort - 2. Replicas use haListenPort or, with DLedger (Raft replication), the
// port in dLegerPeers.
func (c *checker) checkPorts() {
	const maxPort = 65535
	listenPort := c.effective.number("listenPort")
	replicaPort := c.effective.number("haListenPort")
	blamedKey := "haListenPort" // the finding appears at the line of this key
	if c.effective.isTrue(enableDLedgerKey) {
		var ok bool
		replicaPort, ok = c.dledgerPort()
		if !ok {
			c.addStartFailure("DLedger needs a dLegerSelfId such as n0, and an address for it in dLegerPeers",
				"write, for example, dLegerSelfId=n0 and dLegerPeers=n0-host0:40911;n1-host1:40911;n2-host2:40911",
				"dLegerSelfId", enableDLedgerKey)
			return
		}
		blamedKey = "dLegerPeers"
	}
	switch {
	case listenPort < 0 || listenPort > maxPort || replicaPort > maxPort:
		// haListenPort is listenPort + 1 by default, and always in 4.9. If such a derived port is
		// too high, the mistake is in listenPort.
		replicaPortIsDerived := c.version == V4 || replicaPort == listenPort+1
		if replicaPortIsDerived || replicaPort <= maxPort {
			blamedKey = "listenPort"
		}
		c.addStartFailure("a port is outside the range up to 65535", "choose a port between 1026 and 65534", blamedKey)
	case replicaPort == listenPort || replicaPort == listenPort-2:
		c.addStartFailure(fmt.Sprintf("replicas and clients would both use port %d", replicaPort),
			"give the replicas a port other than listenPort and listenPort - 2", blamedKey)
	}
}

var dledgerID = regexp.MustCompile(`^.\d+$`)

// dledgerPort returns this broker's port for DLedger (Raft) replication, and whether it has one.
// For example, dLegerSelfId=n1 and dLegerPeers=n0-host0:40911;n1-host1:40912 give 40912.
func (c *checker) dledgerPort() (port int64, ok bool) {
	self := c.effective["dLegerSelfId"]
	for peer := range strings.SplitSeq(c.effective["dLegerPeers"], ";") {
		if strings.HasPrefix(peer, self+"-") && dledgerID.MatchString(self) {
			return portOf(peer)
		}
	}
	return 0, false
}
