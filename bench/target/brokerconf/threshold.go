package brokerconf

// This file finds thresholds that are never reached, because another one takes effect first.

import "fmt"

// maxFrameBytes is the size of the largest request that the network server accepts by default.
const maxFrameBytes = 16 << 20

func (c *checker) checkThresholds() {
	c.checkDiskRatios()
	c.checkSendWait()
	c.checkMessageSize()
	c.checkSyncMaster()
}

// checkSendWait checks that a send can wait for as long as the file allows.
func (c *checker) checkSendWait() {
	wait := c.used.number("waitTimeMillsInSendQueue")
	busy := c.used.number("osPageCacheBusyTimeOutMills")
	if wait > busy && c.used.on("brokerFastFailureEnable") {
		c.add(c.firstSet("waitTimeMillsInSendQueue", "osPageCacheBusyTimeOutMills"), Finding{
			Consequence: Performance,
			Problem: fmt.Sprintf("a send may wait %d ms in the queue, but osPageCacheBusyTimeOutMills is only %d",
				wait, busy),
			Effect: fmt.Sprintf("once a put has stalled for %d ms, the broker rejects all waiting sends with PCBUSY_CLEAN_QUEUE",
				busy),
			Fix:    fmt.Sprint("osPageCacheBusyTimeOutMills=", wait),
			Advice: "this only turns rejections into waiting, and a client gives up after 3 s by default",
		})
	}
}

// checkMessageSize checks that the network server accepts the largest message.
func (c *checker) checkMessageSize() {
	if c.used.number("maxMessageSize") > maxFrameBytes {
		c.add(c.last["maxMessageSize"], Finding{
			Consequence: Other,
			Problem:     "by default, the network server accepts no request above 16 MiB",
			Effect:      "the broker closes the connection of a client that sends a larger message",
			Advice:      "lower the size, or start the broker and its clients with a higher -Dcom.rocketmq.remoting.frameMaxLength",
		})
	}
}

// checkSyncMaster checks that a synchronous master waits for a slave.
func (c *checker) checkSyncMaster() {
	roleIsElected := c.used.on("enableControllerMode") || c.used.on(dledger)
	if c.v == V4 || roleIsElected {
		return
	}
	if c.used["brokerRole"] == "SYNC_MASTER" && c.used.number("inSyncReplicas") == 1 {
		c.add(c.last["brokerRole"], Finding{
			Consequence: DataLoss,
			Problem:     "RocketMQ 5 waits for inSyncReplicas copies of a message, which is 1 and counts the master's own",
			Effect:      "the master waits for no slave, so its failure can lose acknowledged messages",
			Fix:         "inSyncReplicas=2",
			Advice:      "also set totalReplicas to the number of brokers in the group; sends then fail while no slave is in sync",
		})
	}
}

// checkDiskRatios checks that the broker's three responses to a filling disk come in the right
// order: it deletes expired files, then unexpired ones, and finally it refuses sends.
func (c *checker) checkDiskRatios() {
	expired := c.used.number("diskMaxUsedSpaceRatio")
	forced := int64(85)
	full := int64(90)
	if c.v != V4 { // 4.9 has no keys for these two
		forced = c.used.number("diskSpaceCleanForciblyRatio")
		full = c.used.number("diskSpaceWarningLevelRatio")
	}
	forces := c.used.on("cleanFileForciblyEnable")
	fix := fmt.Sprint("diskMaxUsedSpaceRatio=", min(forced, full)-10)
	switch {
	case forces && expired >= forced:
		c.add(c.firstSet("diskMaxUsedSpaceRatio", "diskSpaceCleanForciblyRatio"), Finding{
			Consequence: DataLoss,
			Fix:         fix,
			Problem: fmt.Sprintf("expired files are to be deleted when the disk is %d%% full, but above %d%% the broker already deletes by force",
				expired, forced),
			Effect: "the first deletion on a filling disk can include messages that have not expired, even unread ones",
		})
	case expired >= full:
		c.add(c.firstSet("diskMaxUsedSpaceRatio", "diskSpaceWarningLevelRatio"), Finding{
			Consequence: Other,
			Fix:         fix,
			Problem: fmt.Sprintf("expired files are to be deleted when the disk is %d%% full, but above %d%% the broker already refuses sends",
				expired, full),
			Effect: "a filling disk makes sends fail although deleting expired files would have made room",
		})
	case forces && forced > full:
		c.add(c.last["diskSpaceWarningLevelRatio"], Finding{
			Consequence: DataLoss,
			Fix:         fmt.Sprint("diskSpaceWarningLevelRatio=", forced+5),
			Problem: fmt.Sprintf("above %d%% the broker refuses sends and deletes by force, without waiting for diskSpaceCleanForciblyRatio=%d",
				full, forced),
			Effect: fmt.Sprintf("messages that have not expired are deleted when the disk is %d%% full", full),
		})
	}
}
