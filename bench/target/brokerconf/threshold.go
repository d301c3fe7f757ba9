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

// checkSendWait adds a finding if the page cache's busy timeout rejects queued sends before they
// have waited for waitTimeMillsInSendQueue.
func (c *checker) checkSendWait() {
	queueWaitMs := c.effective.number("waitTimeMillsInSendQueue")
	busyTimeoutMs := c.effective.number("osPageCacheBusyTimeOutMills")
	if queueWaitMs > busyTimeoutMs && c.effective.isTrue("brokerFastFailureEnable") {
		c.addFinding(c.firstEntryOf("waitTimeMillsInSendQueue", "osPageCacheBusyTimeOutMills"), Finding{
			Consequence: Performance,
			Problem: fmt.Sprintf("a send may wait %d ms in the queue, but osPageCacheBusyTimeOutMills is only %d",
				queueWaitMs, busyTimeoutMs),
			Effect: fmt.Sprintf("once a put has stalled for %d ms, the broker rejects all waiting sends with PCBUSY_CLEAN_QUEUE",
				busyTimeoutMs),
			Fix:    fmt.Sprint("osPageCacheBusyTimeOutMills=", queueWaitMs),
			Advice: "this only turns rejections into waiting, and a client gives up after 3 s by default",
		})
	}
}

// checkMessageSize checks that the network server accepts the largest message.
func (c *checker) checkMessageSize() {
	if c.effective.number("maxMessageSize") > maxFrameBytes {
		c.addFinding(c.lastEntry["maxMessageSize"], Finding{
			Consequence: Other,
			Problem:     "by default, the network server accepts no request above 16 MiB",
			Effect:      "the broker closes the connection of a client that sends a larger message",
			Advice:      "lower the size, or start the broker and its clients with a higher -Dcom.rocketmq.remoting.frameMaxLength",
		})
	}
}

// checkSyncMaster checks that a synchronous master waits for a slave. The check applies only to
// RocketMQ 5 with a fixed role.
func (c *checker) checkSyncMaster() {
	roleIsElected := c.effective.isTrue("enableControllerMode") || c.effective.isTrue(enableDLedgerKey)
	if c.version == V4 || roleIsElected {
		return
	}
	if c.effective["brokerRole"] == "SYNC_MASTER" && c.effective.number("inSyncReplicas") == 1 {
		c.addFinding(c.lastEntry["brokerRole"], Finding{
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
	expirePercent := c.effective.number("diskMaxUsedSpaceRatio")
	forcePercent := int64(85)
	refusePercent := int64(90)
	if c.version != V4 { // 4.9 has no keys for these two
		forcePercent = c.effective.number("diskSpaceCleanForciblyRatio")
		refusePercent = c.effective.number("diskSpaceWarningLevelRatio")
	}
	deletesByForce := c.effective.isTrue("cleanFileForciblyEnable")
	// The suggested fixes keep the gaps between RocketMQ's default percentages: 75, 85 and 90.
	const expireGap, refuseGap = 10, 5
	expireEarlier := fmt.Sprint("diskMaxUsedSpaceRatio=", min(forcePercent, refusePercent)-expireGap)
	switch {
	case deletesByForce && expirePercent >= forcePercent:
		c.addFinding(c.firstEntryOf("diskMaxUsedSpaceRatio", "diskSpaceCleanForciblyRatio"), Finding{
			Consequence: DataLoss,
			Fix:         expireEarlier,
			Problem: fmt.Sprintf("expired files are to be deleted when the disk is %d%% full, but above %d%% the broker already deletes by force",
				expirePercent, forcePercent),
			Effect: "the first deletion on a filling disk can include messages that have not expired, even unread ones",
		})
	case expirePercent >= refusePercent:
		c.addFinding(c.firstEntryOf("diskMaxUsedSpaceRatio", "diskSpaceWarningLevelRatio"), Finding{
			Consequence: Other,
			Fix:         expireEarlier,
			Problem: fmt.Sprintf("expired files are to be deleted when the disk is %d%% full, but above %d%% the broker already refuses sends",
				expirePercent, refusePercent),
			Effect: "a filling disk makes sends fail although deleting expired files would have made room",
		})
	case deletesByForce && forcePercent > refusePercent:
		c.addFinding(c.lastEntry["diskSpaceWarningLevelRatio"], Finding{
			Consequence: DataLoss,
			Fix:         fmt.Sprint("diskSpaceWarningLevelRatio=", forcePercent+refuseGap),
			Problem: fmt.Sprintf("above %d%% the broker refuses sends and deletes by force, without waiting for diskSpaceCleanForciblyRatio=%d",
				refusePercent, forcePercent),
			Effect: fmt.Sprintf("messages that have not expired are deleted when the disk is %d%% full", refusePercent),
		})
	}
}
