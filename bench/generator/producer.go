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

	// While the log is filled, these are the times of the last put that succeeded and of the last that
	// found the store busy, and the reason of the last that failed otherwise.
	acceptedAt, busyAt time.Duration
	failure            string
	// backOff is taken from the bytes that the fill keeps in flight. A put that finds the store busy
	// adds its size, and one that succeeds removes a part of that.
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
	return producer{Session: s, body: make([]byte, w.Size.Max()), maxBytes: max(maxPutBytes, 2*w.Producers*w.Batch*int(w.Size.Mean()))}
}

func (p *producer) begin(step *result.Step, start time.Duration) {
	w := &p.plan.Workload
	p.step, p.schedule = step, newSchedule(start, step.Duration, step.Offered/float64(w.Batch), time.Duration(w.Arrivals))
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
	w, room := &p.plan.Workload, p.maxFillBytes()-p.backOff
	if room == 0 && now < p.busyAt+brokerPause {
		return p.busyAt + brokerPause
	}
	for p.retention.logEnd+int64(p.inFlightBytes) < goal && p.inFlightBytes < max(room, 1) &&
		float64(p.ledger.undispatched*w.Batch)*w.RecordBytes() < 4*maxPutBytes {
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

func (p *producer) put(due time.Duration, flags target.Flags) {
	r := request{queue: p.messages.Queue(p.sequence), due: due, sequence: p.sequence, delayed: flags&target.Delayed != 0}
	p.payload = p.payload[:0]
	for range p.plan.Workload.Batch {
		p.key = p.messages.AppendKey(p.key[:0], p.sequence)
		tag := p.messages.TagName(p.messages.Tag(p.sequence))
		p.payload = target.Message{Key: p.key, Tag: tag, Body: p.messages.Body(p.body, p.sequence, due)}.Append(p.payload)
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
	p.recorder.record(appendResponse, now-r.due)
	if !p.isBroker {
		p.recorder.record(appendService, time.Duration(reply.ServiceNs))
	}
	if p.retention.deletedSince(r.due) {
		p.recorder.record(appendDeleting, now-r.due)
	} else {
		p.recorder.record(appendOther, now-r.due)
	}
	q, count := p.retained(r.queue), int64(p.plan.Workload.Batch)
	if reply.Flags&target.Failed != 0 {
		p.failed(r, reply, now)
		q.uncertain += count
		return nil
	}
	p.acceptedAt, p.backOff = now, max(p.backOff-r.bytes/16, 0)
	if sent := float64(p.sequence) * (p.plan.Workload.RecordBytes() + float64(len(p.body))); float64(reply.Position) > 4*sent+float64(p.plan.Workload.Log) {
		return fmt.Errorf("%w: a put has the position %d, but only %d messages were sent", errWrong, reply.Position, p.sequence)
	}
	q.acknowledged += count
	p.ledger.acknowledged += count
	p.recorder.period.Messages += count
	fileBytes := int64(p.plan.Workload.File) // not known of a running broker
	if !p.run.Store.Remote && reply.Position/fileBytes > p.retention.logEnd/fileBytes {
		p.recorder.rolled(now)
	}
	p.retention.logEnd = max(p.retention.logEnd, reply.Position)
	if r.delayed {
		return nil
	}
	for i := range count {
		if err := p.place(r.queue, reply.Offset+i, entry{r.sequence + uint64(i) + 1, reply.Position + 1}); err != nil {
			return fmt.Errorf("the reply to a put: %w", err)
		}
		for _, g := range p.groups {
			g.await(r.queue, reply.Offset+i, r.sequence+uint64(i))
		}
	}
	if p.isBroker || !p.run.Store.Supports(result.Dispatch) {
		return p.sawReadable(r.queue, reply.Offset+count, now)
	}
	if end := reply.Offset + count; end <= q.visible { // the event has overtaken the reply
		p.recorder.record(dispatch, time.Duration(q.arrivedNs-reply.TimeNs))
	} else {
		q.wait(waitingPut{end, reply.TimeNs, now})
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
		p.busyAt, p.backOff = now, min(p.backOff+r.bytes, p.maxFillBytes())
	} else {
		p.failure = text
	}
}
