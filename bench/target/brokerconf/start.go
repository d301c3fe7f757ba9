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

// noStart reports that the broker does not start. It blames the first of the keys that the file
// sets. If that line is misread, the existing finding has the cause and the fix, so it is kept.
func (c *checker) noStart(problem, advice string, keys ...string) {
	e := c.firstSet(keys...)
	for i, f := range c.Findings {
		if f.Line == e.line && f.Consequence != Harmless && f.Consequence != NoStart {
			c.Findings[i].Consequence = NoStart
			c.Findings[i].Effect = "the broker does not start, because " + problem
			return
		}
	}
	c.add(e, Finding{Consequence: NoStart, Problem: problem, Effect: "the broker does not start", Advice: advice})
}

func (c *checker) checkStart() {
	c.checkPositive()
	controller := c.used.on("enableControllerMode")
	id := c.resolve(c.v).number("brokerId") // the broker checks it before DLedger replaces it
	if c.used["brokerRole"] == "SLAVE" && !controller && id <= 0 {
		c.noStart("a slave needs a brokerId above 0",
			"set brokerId=1, or another number that no other slave of this master has", "brokerId", "brokerRole")
	}
	if controller && c.used.on(dledger) {
		c.noStart("controller mode and DLedger exclude each other",
			"keep either enableControllerMode or "+dledger, "enableControllerMode")
	}
	if !textFormats["messageDelayLevel"].MatchString(c.used["messageDelayLevel"]) {
		c.noStart("it cannot parse the delays", "delete the line", "messageDelayLevel")
	}
	low, high := c.used.number("writeBufferLowWaterMark"), c.used.number("writeBufferHighWaterMark")
	if high > 0 && high < low {
		c.noStart("the high water mark is below the low one",
			"raise it above writeBufferLowWaterMark", "writeBufferHighWaterMark")
	}
	if strings.ContainsAny(c.used["bindAddress"], " \t#\"'") {
		c.noStart("the value is not an address", "give one IP address of the broker's machine", "bindAddress")
	}
	c.checkNameServers()
	c.checkPorts()
}

// checkPositive checks the numbers of threads, the capacities of queues and the periods of tasks.
func (c *checker) checkPositive() {
	for _, e := range c.entries {
		k, known := c.v.keys()[e.key]
		if !known || c.last[e.key].line != e.line {
			continue
		}
		n := c.used.number(e.key)
		notPositive := n <= 0 && mustBePositive.MatchString(e.key)
		negativeSelectors := n < 0 && e.key == "serverSelectorThreads"
		if notPositive || negativeSelectors {
			c.noStart("the value is not positive", "delete the line to get the default, "+k.standard, e.key)
		}
	}
}

// checkNameServers checks that the address of each name server has a port.
func (c *checker) checkNameServers() {
	const key = "namesrvAddr"
	list := c.used[key]
	parsedIfEmpty := c.v == V4 && c.last[key].line > 0
	if list == "" && !parsedIfEmpty {
		return
	}
	for address := range strings.SplitSeq(strings.TrimRight(list, ";"), ";") {
		if _, ok := portOf(address); !ok {
			c.noStart("an address does not end with a port number", "set namesrvAddr to "+expectedByKey[key], key)
			return
		}
	}
}

func portOf(address string) (port int64, ok bool) {
	colon := strings.LastIndexByte(address, ':')
	n, err := strconv.ParseUint(address[colon+1:], 10, 16)
	return int64(n), colon >= 0 && err == nil
}

// checkPorts checks the three ports of a broker: listenPort, listenPort - 2 for the clients' VIP
// channel, and the port for replicas.
func (c *checker) checkPorts() {
	const maxPort = 65535
	listen := c.used.number("listenPort")
	replicas := c.used.number("haListenPort")
	key := "haListenPort" // the setting to blame
	if c.used.on(dledger) {
		var ok bool
		replicas, ok = c.dledgerPort()
		if !ok {
			c.noStart("DLedger needs a dLegerSelfId such as n0, and an address for it in dLegerPeers",
				"write, for example, dLegerSelfId=n0 and dLegerPeers=n0-host0:40911;n1-host1:40911;n2-host2:40911",
				"dLegerSelfId", dledger)
			return
		}
		key = "dLegerPeers"
	}
	switch {
	case listen < 0 || listen > maxPort || replicas > maxPort:
		followsListenPort := c.v == V4 || replicas == listen+1
		if followsListenPort || replicas <= maxPort {
			key = "listenPort"
		}
		c.noStart("a port is outside the range up to 65535", "choose a port between 1026 and 65534", key)
	case replicas == listen || replicas == listen-2:
		c.noStart(fmt.Sprintf("replicas and clients would both use port %d", replicas),
			"give the replicas a port other than listenPort and listenPort - 2", key)
	}
}

var dledgerID = regexp.MustCompile(`^.\d+$`)

// dledgerPort returns the port that dLegerPeers gives this broker, and whether there is one.
func (c *checker) dledgerPort() (port int64, ok bool) {
	self := c.used["dLegerSelfId"]
	for peer := range strings.SplitSeq(c.used["dLegerPeers"], ";") {
		if strings.HasPrefix(peer, self+"-") && dledgerID.MatchString(self) {
			return portOf(peer)
		}
	}
	return 0, false
}
