package generator

import "time"

// A read is a lagging group's request for its next messages of one queue. A store may need several gets
// for them: RocketMQ returns only 8 messages from the disk. The group then asks for the rest at once.
// Every store thus reads the same messages at the same times, with as many reads in progress.
type read struct {
	messages, bytes   int64
	service, response time.Duration // summed over the gets
}

func (r *read) add(other read) {
	r.messages += other.messages
	r.bytes += other.bytes
	r.service += other.service
	r.response += other.response
}

// messagesPerRead returns the size of a read. Large messages make it smaller, to keep the load even.
func (g *group) messagesPerRead() int64 {
	return int64(min(max(maxReplyBytes/g.meanBodyBytes, 1), messagesPerGet))
}

// extendRead adds a get to the read of its queue. A lagging group has no deadline for a read, so the
// response time starts when a get is sent. A delay before that lowers the catch-up rate.
func (g *group) extendRead(queue int, get read) {
	g.reading.add(get)
	g.reads[queue].add(get)
}

// readNeedsMore reports whether the read of a queue is missing messages that the queue has.
func (g *group) readNeedsMore(queue int) bool {
	return g.reads[queue].messages < g.messagesPerRead() && g.nextOffsets[queue] < g.ledger.queues[queue].visibleEnd
}

// finishRead records the read of a queue, and counts it towards the group's pace.
func (g *group) finishRead(queue int) {
	current := &g.reads[queue]
	g.recorder.record(readResponse, current.response)
	if !g.isBroker { // a broker reports no service time
		g.recorder.record(readService, current.service)
	}
	g.pacedBytes += current.bytes
	g.lastReadBytes = current.bytes
	*current = read{}
}
