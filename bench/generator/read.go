package generator

import (
	"time"

	"commitlab/bench/target"
)

// A read sums the time that a lagging group has spent on its next messagesPerGet messages of one queue.
// A store may need several gets for them: RocketMQ returns only 8 messages from the disk.
type read struct {
	messages          int64
	service, response time.Duration
}

// recordGet adds a lagging group's get to the totals and to the read of its queue, and records that
// read once it is complete. Such a group has no deadline for a single get, so the response time starts
// when the get is sent. A delay before that lowers the catch-up rate.
func (g *group) recordGet(r *request, reply *target.Frame, messages int64, now time.Duration) {
	get := read{messages: messages, service: time.Duration(reply.ServiceNs), response: now - r.due}
	g.reading.add(get)
	current := &g.reads[r.queue]
	for current.messages+get.messages >= messagesPerGet {
		current.add(get.take(messagesPerGet - current.messages))
		g.recorder.record(readResponse, current.response)
		if !g.isBroker { // a broker reports no service time
			g.recorder.record(readService, current.service)
		}
		*current = read{}
	}
	current.add(get)
}

func (r *read) add(other read) {
	r.messages += other.messages
	r.service += other.service
	r.response += other.response
}

// take removes some of the messages of r and their share of its time, and returns them.
func (r *read) take(messages int64) read {
	part := read{
		messages: messages,
		service:  r.service * time.Duration(messages) / time.Duration(r.messages),
		response: r.response * time.Duration(messages) / time.Duration(r.messages),
	}
	*r = read{r.messages - messages, r.service - part.service, r.response - part.response}
	return part
}
