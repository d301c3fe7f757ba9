package generator

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"commitlab/bench/result"
	"commitlab/bench/target"
)

// The producer sends the puts.
type producer struct {
	*Session
	step         *result.Step
	sendCursor   schedule
	dueCursor    schedule // the same schedule, at the first put that the generator has not yet seen due
	nextSequence uint64

	// These are used while the log is filled.
	lastAcceptedAt time.Duration
	lastBusyAt     time.Duration // of the last put that found the store busy
	lastFailure    string        // of the last put that failed for another reason
	// backOffBytes is taken from the bytes that the fill keeps in flight. A put that finds the
	// store busy adds its size, and one that succeeds removes a part of that.
	backOffBytes int

	inFlightBytes, maxInFlightBytes int
	key, body, payload              []byte
}

// putWindowBytes is the default bound on the puts in flight, which the store queues in memory.
// Without a bound, an overloaded store would be killed for memory instead of being slow.
const putWindowBytes = 2 << 20

func newProducer(s *Session) producer {
	w := &s.plan.Workload
	// However large the puts are, each worker of the store must have one to do and one waiting.
	leastBytes := 2 * w.Producers * w.BatchSize * int(w.BodySizes.Mean())
	windowBytes := max(putWindowBytes, leastBytes)
	return producer{Session: s, body: make([]byte, w.BodySizes.Max()), maxInFlightBytes: windowBytes}
}

// begin schedules the puts of a step.
func (p *producer) begin(step *result.Step, start time.Duration) {
	w := &p.plan.Workload
	putsPerSecond := step.Offered / float64(w.BatchSize)
	p.step = step
	p.sendCursor = newSchedule(start, step.Duration, putsPerSecond, time.Duration(w.ArrivalInterval),
		p.jitterOf(producerActor))
	p.dueCursor = p.sendCursor
}

// sendDuePuts sends the puts that are due, and returns the due time of the next put. It also
// records how late the generator noticed each due put. That needs a separate cursor, because a due
// put is not sent while too many bytes are in flight.
func (p *producer) sendDuePuts(now time.Duration) (next time.Duration) {
	for ; p.dueCursor.nextDue() <= now; p.dueCursor.nextOp++ {
		p.recorder.record(lateness, now-p.dueCursor.nextDue())
	}
	for ; p.sendCursor.nextDue() <= now && p.inFlightBytes < p.maxInFlightBytes; p.sendCursor.nextOp++ {
		flags := target.Flags(0)
		if p.messages.Delayed(p.nextSequence) {
			flags = target.Delayed
		}
		p.sendPut(p.sendCursor.nextDue(), flags)
	}
	return p.dueCursor.nextDue()
}

// sendFillPuts sends the next puts of the initial filling of the log. It is called repeatedly until
// the log reaches the position goal. It returns the time of the next call if it pauses for a busy
// store. Otherwise it returns never, and the caller waits for the store to answer.
func (p *producer) sendFillPuts(now time.Duration, goal int64) (next time.Duration) {
	w := &p.plan.Workload
	// The window limits the bytes in flight. Each "busy" reply shrinks it by raising backOffBytes,
	// and each successful put widens it again.
	windowBytes := p.maxFillBytes() - p.backOffBytes
	fullyBackedOff := windowBytes == 0
	if fullyBackedOff && now < p.lastBusyAt+brokerRetryPause {
		return p.lastBusyAt + brokerRetryPause
	}
	const maxUndispatchedBytes = 4 * putWindowBytes
	undispatchedBytes := float64(p.ledger.undispatchedPuts*w.BatchSize) * w.RecordBytes()
	if undispatchedBytes >= maxUndispatchedBytes {
		return never // let the dispatcher catch up
	}
	windowBytes = max(windowBytes, 1) // always allow one put
	for p.retention.logEnd+int64(p.inFlightBytes) < goal && p.inFlightBytes < windowBytes {
		p.sendPut(now, target.NoWait)
	}
	return never
}

// maxFillBytes returns the limit on the bytes in flight during the initial filling of the log.
func (p *producer) maxFillBytes() int {
	if p.isBroker {
		return maxBrokerFillBytes
	}
	return p.maxInFlightBytes
}

// sendPut sends the next batch of messages.
func (p *producer) sendPut(due time.Duration, flags target.Flags) {
	r := request{
		queue:    p.messages.Queue(p.nextSequence),
		due:      due,
		sequence: p.nextSequence,
		delayed:  flags&target.Delayed != 0,
	}
	p.payload = p.payload[:0]
	for range p.plan.Workload.BatchSize {
		p.key = p.messages.AppendKey(p.key[:0], p.nextSequence)
		tag := p.messages.TagName(p.messages.Tag(p.nextSequence))
		body := p.messages.Body(p.body, p.nextSequence, due)
		p.payload = target.Message{Key: p.key, Tag: tag, Body: body}.Append(p.payload)
		p.nextSequence++
	}
	r.bytes = target.HeaderBytes + len(p.payload)
	p.inFlightBytes += r.bytes
	put := target.Frame{Op: target.OpPut, Flags: flags, Count: uint16(p.plan.Workload.BatchSize), Payload: p.payload}
	p.send(&put, r)
}

// handleReply handles the reply to a put. It records the latency, and then either counts the
// failure or enters the messages in the ledger.
func (p *producer) handleReply(r *request, reply *target.Frame, now time.Duration) error {
	p.inFlightBytes -= r.bytes
	p.lastProgressAt = now
	p.recordLatency(r, reply, now)

	q := p.retainedQueue(r.queue)
	count := int64(p.plan.Workload.BatchSize)
	if reply.Failed() {
		p.countFailure(r, reply, now)
		q.uncertainMessages += count // the store may have kept the messages despite the failure
		return nil
	}
	p.lastAcceptedAt = now
	// "Busy" replies slow down the filling of the log. It takes 16 successes to undo one of them.
	p.backOffBytes = max(p.backOffBytes-r.bytes/16, 0)
	if err := p.checkPosition(reply.Position); err != nil {
		return err
	}
	q.ackedMessages += count
	p.ledger.ackedMessages += count
	p.recorder.period.Messages += count
	p.extendLog(reply.Position, now)
	if r.delayed { // a delayed message has no queue offset yet
		return nil
	}
	if err := p.recordBatch(r, reply); err != nil {
		return fmt.Errorf("the reply to a put: %w", err)
	}
	put := waitingPut{endOffset: reply.Offset + count, returnedNs: reply.TimeNs, answeredAt: now}
	return p.awaitDispatch(r.queue, put)
}

// recordLatency records the response time and the service time of a put. It also records the
// response time separately by whether the put overlapped a deletion.
func (p *producer) recordLatency(r *request, reply *target.Frame, now time.Duration) {
	p.recorder.record(appendResponse, now-r.due)
	if !p.isBroker { // a broker reports no service time
		p.recorder.record(appendService, time.Duration(reply.ServiceNs))
	}
	if p.retention.wasDeletingSince(r.due) {
		p.recorder.record(appendDeleting, now-r.due)
	} else {
		p.recorder.record(appendOther, now-r.due)
	}
}

// checkPosition returns an error if the log position of a put is implausibly high for the number of
// messages sent.
func (p *producer) checkPosition(position int64) error {
	w := &p.plan.Workload
	maxRecordBytes := w.RecordBytes() + float64(len(p.body)) // p.body fits the largest body
	maxSentBytes := float64(p.nextSequence) * maxRecordBytes
	const safetyFactor = 4
	maxPlausiblePosition := safetyFactor*maxSentBytes + float64(w.LogSize)
	if float64(position) > maxPlausiblePosition {
		return fmt.Errorf("%w: a put has the position %d, but only %d messages were sent",
			errWrongResult, position, p.nextSequence)
	}
	return nil
}

// extendLog advances the known end of the log to a position, and records a roll if the position is
// in a new file. It records no rolls for a remote broker, whose file size is unknown.
func (p *producer) extendLog(position int64, now time.Duration) {
	fileBytes := int64(p.plan.Workload.FileSize)
	if !p.run.Store.Remote && position/fileBytes > p.retention.logEnd/fileBytes {
		p.recorder.recordRoll(now)
	}
	p.retention.logEnd = max(p.retention.logEnd, position)
}

// recordBatch enters the messages of an acknowledged put in the ledger, and tells the groups.
func (p *producer) recordBatch(r *request, reply *target.Frame) error {
	for i := range p.plan.Workload.BatchSize {
		offset := reply.Offset + int64(i)
		sequence := r.sequence + uint64(i)
		e := entry{sequencePlus1: sequence + 1, positionPlus1: reply.Position + 1}
		if err := p.recordEntry(r.queue, offset, e); err != nil {
			return err
		}
		for _, g := range p.groups {
			g.expectMessage(r.queue, offset, sequence)
		}
	}
	return nil
}

// awaitDispatch tracks an acknowledged put until its messages are readable, to measure its dispatch
// latency. It does not block: the put stays in queue.awaitingDispatch until the store sends the
// event OpArrived. If the store has no such events, the messages count as readable at once.
func (p *producer) awaitDispatch(queue int, put waitingPut) error {
	sendsEvents := !p.isBroker && p.run.Store.Supports(result.Dispatch)
	if !sendsEvents {
		return p.markVisible(queue, put.endOffset, put.answeredAt)
	}
	q := &p.ledger.queues[queue]
	if put.endOffset > q.visibleEnd {
		q.addWaiting(put)
		p.ledger.undispatchedPuts++
		return nil
	}
	// The event came before the reply. The ledger still has it, unless the messages have already
	// been deleted.
	var latency time.Duration
	if i := q.arrivalIndex(put.endOffset - 1); i < len(q.arrivals) {
		latency = time.Duration(q.arrivals[i].timeNs - put.returnedNs)
	}
	p.recorder.record(dispatch, latency)
	return nil
}

// countFailure counts a failed put in the step. It also updates the state that controls the initial
// filling of the log: a "busy" reply slows the filling down, and any other failure aborts it.
func (p *producer) countFailure(r *request, reply *target.Frame, now time.Duration) {
	text := string(reply.Payload)
	reason, _, _ := strings.Cut(text, ":")
	p.step.FailedPuts++
	p.step.Rejections.Add(reason, 1)
	p.step.FirstFailure = cmp.Or(p.step.FirstFailure, text)
	if reply.Flags&target.Busy != 0 {
		p.lastBusyAt = now
		p.backOffBytes = min(p.backOffBytes+r.bytes, p.maxFillBytes())
	} else {
		p.lastFailure = text
	}
}
