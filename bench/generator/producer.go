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
	step     *result.Step
	schedule schedule
	noticed  schedule // the same schedule, at the first put that the generator has not yet seen due
	sequence uint64   // of the next message

	// These are used while the log is filled.
	acceptedAt time.Duration // of the last put that succeeded
	busyAt     time.Duration // of the last put that found the store busy
	failure    string        // of the last put that failed for another reason
	// backOff is taken from the bytes that the fill keeps in flight. A put that finds the store
	// busy adds its size, and one that succeeds removes a part of that.
	backOff int

	inFlightBytes, maxBytes int
	key, body, payload      []byte
}

// maxPutBytes bounds the puts in flight, and so the memory that the store needs to queue them.
// Without a bound, an overloaded store would be killed for memory instead of being slow.
const maxPutBytes = 2 << 20

func newProducer(s *Session) producer {
	w := &s.plan.Workload
	// However large the puts are, each worker of the store must have one to do and one waiting.
	leastBytes := 2 * w.Producers * w.Batch * int(w.Size.Mean())
	return producer{Session: s, body: make([]byte, w.Size.Max()), maxBytes: max(maxPutBytes, leastBytes)}
}

// begin schedules the puts of a step.
func (p *producer) begin(step *result.Step, start time.Duration) {
	w := &p.plan.Workload
	putsPerSecond := step.Offered / float64(w.Batch)
	p.step = step
	p.schedule = newSchedule(start, step.Duration, putsPerSecond, time.Duration(w.Arrivals))
	p.noticed = p.schedule
}

// act sends the puts that are due, as far as there is room.
func (p *producer) act(now time.Duration) (next time.Duration) {
	for ; p.noticed.due() <= now; p.noticed.next++ {
		p.recorder.record(lateness, now-p.noticed.due())
	}
	for ; p.schedule.due() <= now && p.inFlightBytes < p.maxBytes; p.schedule.next++ {
		flags := target.Flags(0)
		if p.messages.Delayed(p.sequence) {
			flags = target.Delayed
		}
		p.put(p.schedule.due(), flags)
	}
	return p.noticed.due()
}

// fill sends puts that do not wait for the disk, until those in flight will take the log to the
// position goal. It stays within a few MiB of the dispatcher.
func (p *producer) fill(now time.Duration, goal int64) (next time.Duration) {
	w := &p.plan.Workload
	room := p.maxFillBytes() - p.backOff
	if room == 0 && now < p.busyAt+brokerPause {
		return p.busyAt + brokerPause
	}
	undispatchedBytes := float64(p.ledger.undispatched*w.Batch) * w.RecordBytes()
	if undispatchedBytes >= 4*maxPutBytes {
		return never
	}
	for p.retention.logEnd+int64(p.inFlightBytes) < goal && p.inFlightBytes < max(room, 1) {
		p.put(now, target.NoWait)
	}
	return never
}

func (p *producer) maxFillBytes() int {
	if p.isBroker {
		return maxBrokerFillBytes
	}
	return p.maxBytes
}

// put sends the next batch of messages.
func (p *producer) put(due time.Duration, flags target.Flags) {
	r := request{
		queue:    p.messages.Queue(p.sequence),
		due:      due,
		sequence: p.sequence,
		delayed:  flags&target.Delayed != 0,
	}
	p.payload = p.payload[:0]
	for range p.plan.Workload.Batch {
		p.key = p.messages.AppendKey(p.key[:0], p.sequence)
		tag := p.messages.TagName(p.messages.Tag(p.sequence))
		body := p.messages.Body(p.body, p.sequence, due)
		p.payload = target.Message{Key: p.key, Tag: tag, Body: body}.Append(p.payload)
		p.sequence++
	}
	r.bytes = target.HeaderBytes + len(p.payload)
	p.inFlightBytes += r.bytes
	p.send(&target.Frame{Op: target.OpPut, Flags: flags, Count: uint16(p.plan.Workload.Batch), Payload: p.payload}, r)
}

// answered handles the reply to a put.
func (p *producer) answered(r *request, reply *target.Frame, now time.Duration) error {
	p.inFlightBytes -= r.bytes
	p.moved = now
	p.recordLatency(r, reply, now)

	q := p.retained(r.queue)
	count := int64(p.plan.Workload.Batch)
	if reply.Failed() {
		p.failed(r, reply, now)
		q.uncertain += count
		return nil
	}
	p.acceptedAt = now
	p.backOff = max(p.backOff-r.bytes/16, 0)
	if err := p.checkPosition(reply.Position); err != nil {
		return err
	}
	q.acknowledged += count
	p.ledger.acknowledged += count
	p.recorder.period.Messages += count
	p.extendLog(reply.Position, now)
	if r.delayed { // it gets its offset later
		return nil
	}
	if err := p.placeBatch(r, reply); err != nil {
		return fmt.Errorf("the reply to a put: %w", err)
	}
	return p.awaitDispatch(r.queue, waitingPut{end: reply.Offset + count, returnedNs: reply.TimeNs, answered: now})
}

// recordLatency records the response time and the service time of a put.
func (p *producer) recordLatency(r *request, reply *target.Frame, now time.Duration) {
	p.recorder.record(appendResponse, now-r.due)
	if !p.isBroker {
		p.recorder.record(appendService, time.Duration(reply.ServiceNs))
	}
	if p.retention.deletedSince(r.due) {
		p.recorder.record(appendDeleting, now-r.due)
	} else {
		p.recorder.record(appendOther, now-r.due)
	}
}

// checkPosition returns an error if the messages sent cannot have taken the log that far.
func (p *producer) checkPosition(position int64) error {
	w := &p.plan.Workload
	mostSentBytes := float64(p.sequence) * (w.RecordBytes() + float64(len(p.body)))
	if float64(position) > 4*mostSentBytes+float64(w.Log) {
		return fmt.Errorf("%w: a put has the position %d, but only %d messages were sent",
			errWrong, position, p.sequence)
	}
	return nil
}

// extendLog notes that the log has reached a position, which may be in a new file.
func (p *producer) extendLog(position int64, now time.Duration) {
	fileBytes := int64(p.plan.Workload.File) // not known of a running broker
	if !p.run.Store.Remote && position/fileBytes > p.retention.logEnd/fileBytes {
		p.recorder.rolled(now)
	}
	p.retention.logEnd = max(p.retention.logEnd, position)
}

// placeBatch enters the messages of an acknowledged put in the ledger, and tells the groups.
func (p *producer) placeBatch(r *request, reply *target.Frame) error {
	for i := range p.plan.Workload.Batch {
		offset := reply.Offset + int64(i)
		sequence := r.sequence + uint64(i)
		if err := p.place(r.queue, offset, entry{sequence: sequence + 1, position: reply.Position + 1}); err != nil {
			return err
		}
		for _, g := range p.groups {
			g.await(r.queue, offset, sequence)
		}
	}
	return nil
}

// awaitDispatch lets an acknowledged put wait for the event that its messages can be read. If the
// store sends no such events, they count as readable at once.
func (p *producer) awaitDispatch(queue int, put waitingPut) error {
	if p.isBroker || !p.run.Store.Supports(result.Dispatch) {
		return p.sawReadable(queue, put.end, put.answered)
	}
	q := &p.ledger.queues[queue]
	if put.end <= q.visible { // the event has overtaken the reply
		p.recorder.record(dispatch, time.Duration(q.arrivedNs-put.returnedNs))
	} else {
		q.wait(put)
		p.ledger.undispatched++
	}
	return nil
}

// failed counts a put that has failed.
func (p *producer) failed(r *request, reply *target.Frame, now time.Duration) {
	text := string(reply.Payload)
	reason, _, _ := strings.Cut(text, ":")
	p.step.FailedPuts++
	p.step.Rejections.Add(reason, 1)
	p.step.FirstFailure = cmp.Or(p.step.FirstFailure, text)
	if reply.Flags&target.Busy != 0 {
		p.busyAt = now
		p.backOff = min(p.backOff+r.bytes, p.maxFillBytes())
	} else {
		p.failure = text
	}
}
