package remoting

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"strconv"
	"time"

	"commitlab/bench/target"
)

// NamePrefix starts the name of every topic and consumer group that the client creates. Eight
// random characters, a dash and a number follow it.
const NamePrefix = "commitlab-"

// Options say which broker is driven, and what is created on it.
type Options struct {
	Address                string // HOST:PORT
	Topics, Queues, Groups int    // Queues is the number in each topic
	// Process is the broker's process if the lab has started it, and otherwise nil.
	Process *target.Process
	// Timeout limits the time to connect, and that of each request to create or remove something.
	Timeout time.Duration
}

// A Broker is a client of one broker. It is not safe for concurrent use.
type Broker struct {
	Options
	// Sync and Indexed report whether the broker flushes synchronously, and whether it indexes
	// keys.
	Sync, Indexed bool

	prefix         string // of the names
	topics, groups []string
	created        bool           // some of them may exist
	links          []*target.Link // the connections, followed by the pipes of the process
	keptAlive      time.Time

	calls    []call // by ID
	inFlight int
	stored   int64 // bytes of the acknowledged puts

	response          response
	reply             target.Frame
	properties, batch []byte
}

// These are the indexes of the connections in Broker.links.
const (
	producing = iota
	tailing
	reading
	connections
)

// Connect creates the topics and groups, and opens the connections. It always returns a Broker,
// which owns the process and must be stopped. Without a process, the error wraps
// target.ErrUnavailable.
func Connect(ctx context.Context, o Options) (*Broker, error) {
	c := &Broker{Options: o, keptAlive: time.Now()}
	c.prefix = NamePrefix + rand.Text()[:8] + "-"
	for i := range o.Topics {
		c.topics = append(c.topics, c.prefix+strconv.Itoa(i))
	}
	for i := range max(o.Groups, 1) {
		c.groups = append(c.groups, c.prefix+strconv.Itoa(i))
	}
	err := c.create(ctx)
	for err == nil && len(c.links) < connections {
		err = c.addLink(ctx)
	}
	switch {
	case ctx.Err() != nil:
		return c, ctx.Err()
	case err != nil && c.Process == nil:
		return c, fmt.Errorf("%w: the broker at %s: %w", target.ErrUnavailable, c.Address, err)
	case err != nil:
		return c, fmt.Errorf("the broker at %s: %w", c.Address, err)
	case c.Process != nil:
		c.links = append(c.links, c.Process.Link)
	}
	return c, nil
}

func (c *Broker) addLink(ctx context.Context) error {
	conn, err := c.dial(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	socket, err := conn.File()
	if err != nil {
		return err
	}
	link, err := target.NewLink(socket, socket)
	if err == nil {
		c.links = append(c.links, link)
	}
	return err
}

// Send adds a request to those that the next Exchange writes. A get names its group in its
// Position. Without a process, only puts, gets and queries are allowed.
func (c *Broker) Send(f *target.Frame) {
	sent := call{op: f.Op, queue: f.Queue}
	switch f.Op {
	case target.OpPut:
		l := c.links[producing]
		l.Unsent = c.appendSend(l.Unsent, f)
		sent.bytes = len(f.Payload)
	case target.OpGet:
		l := c.links[reading]
		if f.Flags&target.Old == 0 {
			l = c.links[tailing]
		}
		l.Unsent = c.appendPull(l.Unsent, f)
	case target.OpQuery:
		l := c.links[reading]
		l.Unsent = c.appendQuery(l.Unsent, f)
		sent.key = string(f.Payload)
	default:
		c.Process.Send(f)
		return
	}
	for int(f.ID) >= len(c.calls) {
		c.calls = append(c.calls, call{})
	}
	c.calls[f.ID] = sent
	c.inFlight++
}

// Exchange is like that of a target.Process. A broker sends no events that messages have arrived,
// and its replies have no times. Without a process, the position of a put counts only this client's
// bytes.
func (c *Broker) Exchange(wait time.Duration, receive func(*target.Frame, time.Time) error) error {
	c.keepAlive()
	err := target.Wait(wait, c.links...)
	for i := 0; err == nil && i < connections; i++ {
		err = c.links[i].Read(func(b []byte, at time.Time) (int, error) {
			size, err := c.response.decode(b)
			if err != nil || size > len(b) {
				return size, err
			}
			if c.response.Flag&flagResponse == 0 { // a request of the broker, which is ignored
				return size, nil
			}
			if err := c.translateResponse(); err != nil {
				return 0, err
			}
			return size, receive(&c.reply, at)
		})
	}
	switch {
	case err == io.EOF:
		return c.lost()
	case err == nil && c.Process != nil:
		return c.Process.Receive(receive)
	}
	return err
}

// translateResponse sets c.reply from c.response.
func (c *Broker) translateResponse() error {
	id := c.response.ID
	if int(id) >= len(c.calls) || c.calls[id].op == 0 {
		return fmt.Errorf("%w: got a response with ID %d, but no such request is unanswered", target.ErrProtocol, id)
	}
	sent := c.calls[id]
	c.calls[id] = call{}
	c.inFlight--
	err := sent.translate(&c.response, &c.reply)
	if c.Process == nil && !c.reply.Failed() { // others share the log
		c.reply.Position = c.stored
		c.stored += int64(sent.bytes)
	}
	return err
}

// keepAlive uses each connection from time to time. A broker closes one that is idle for two
// minutes.
func (c *Broker) keepAlive() {
	if time.Since(c.keptAlive) < 20*time.Second {
		return
	}
	c.keptAlive = time.Now()
	for _, l := range c.links[:connections] {
		r := begin(l.Unsent, codeMaxOffset, 0, flagOneWay)
		r.text("topic", c.topics[0])
		r.number("queueId", 0)
		l.Unsent = r.end(nil)
	}
}

// lost describes a connection that has ended. If the broker's process is ending, that is the cause.
func (c *Broker) lost() error {
	start := time.Now()
	for c.Process != nil && time.Since(start) < 2*time.Second {
		if err := c.Process.Exchange(time.Second, discard); err != nil {
			return err
		}
	}
	return fmt.Errorf("the broker at %s closed or reset the connection, with %d requests unanswered",
		c.Address, c.inFlight)
}

func discard(*target.Frame, time.Time) error { return nil }

// Stop closes the connections. It stops the process as target.Process.Stop does, if there is one,
// and otherwise removes the topics and groups, whatever the patience.
func (c *Broker) Stop(patience time.Duration) error {
	// A pull that the broker still holds would create its group again.
	start := time.Now()
	for c.Process == nil && c.inFlight > 0 && time.Since(start) < c.Timeout {
		if err := c.Exchange(100*time.Millisecond, discard); err != nil {
			break
		}
	}
	for _, l := range c.links[:min(len(c.links), connections)] {
		l.Close()
	}
	switch {
	case c.Process != nil:
		return c.Process.Stop(patience)
	case !c.created:
		return nil
	}
	if err := c.remove(); err != nil {
		return fmt.Errorf("the topics and groups %s* may be left on the broker: %w", c.prefix, err)
	}
	return nil
}
