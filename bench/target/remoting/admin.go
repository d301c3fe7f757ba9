package remoting

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"
)

// create reads the broker's settings, and creates the topics and groups.
func (c *Broker) create(ctx context.Context) error {
	conn, err := c.dial(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	stopWatching := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stopWatching()

	r := adminRequest(codeGetConfig)
	config, err := c.ask(conn, r.end(nil))
	if err != nil {
		return fmt.Errorf("read its settings: %w (want a broker's listenPort; name servers, proxies, TLS and authentication are not supported)",
			err)
	}
	settings := strings.Fields(string(config)) // these include secrets, and are not kept
	c.Sync = slices.Contains(settings, "flushDiskType=SYNC_FLUSH")
	c.Indexed = !slices.Contains(settings, "messageIndexEnable=false")

	c.created = true
	for _, topic := range c.topics {
		const readAndWrite = 6
		r := adminRequest(codeCreateTopic)
		r.text("topic", topic)
		r.text("defaultTopic", topic)
		r.number("readQueueNums", int64(c.Queues))
		r.number("writeQueueNums", int64(c.Queues))
		r.number("perm", readAndWrite)
		r.text("topicFilterType", "SINGLE_TAG")
		r.text("order", "false")
		if _, err := c.ask(conn, r.end(nil)); err != nil {
			return fmt.Errorf("create the topic %s: %w", topic, err)
		}
	}
	for _, group := range c.groups {
		r := adminRequest(codeCreateGroup)
		if _, err := c.ask(conn, r.end(fmt.Appendf(nil, `{"groupName":%q}`, group))); err != nil {
			return fmt.Errorf("create the consumer group %s: %w", group, err)
		}
	}
	return nil
}

// remove removes the topics and groups. It has its own connection, because the others may be
// broken.
func (c *Broker) remove() error {
	conn, err := c.dial(context.Background())
	if err != nil {
		return err
	}
	defer conn.Close()
	for _, topic := range c.topics {
		r := adminRequest(codeDeleteTopic)
		r.text("topic", topic)
		if _, err := c.ask(conn, r.end(nil)); err != nil {
			return err
		}
	}
	for _, group := range c.groups {
		r := adminRequest(codeDeleteGroup)
		r.text("groupName", group)
		r.text("cleanOffset", "true")
		if _, err := c.ask(conn, r.end(nil)); err != nil {
			return err
		}
	}
	return nil
}

// adminRequest begins a request for ask. It needs no ID, because no other is in flight.
func adminRequest(code int) request { return begin(nil, code, 0, 0) }

func (c *Broker) dial(ctx context.Context) (*net.TCPConn, error) {
	conn, err := (&net.Dialer{Timeout: c.Timeout}).DialContext(ctx, "tcp", c.Address)
	if err != nil {
		return nil, errors.New(err.Error()) // a timeout must not pass for the end of ctx
	}
	return conn.(*net.TCPConn), nil
}

// ask sends a request and returns the body of its response, which must be a success.
func (c *Broker) ask(conn net.Conn, request []byte) ([]byte, error) {
	_ = conn.SetDeadline(time.Now().Add(c.Timeout)) // if the connection is closed, Write fails too
	r, err := roundTrip(conn, request)
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return nil, fmt.Errorf("no response within %v", c.Timeout)
	case err == io.EOF || err == io.ErrUnexpectedEOF || errors.Is(err, syscall.ECONNRESET):
		return nil, errors.New("the connection was closed or reset")
	case err == nil && r.Code != codeSuccess:
		return nil, fmt.Errorf("%.200s", r.failure())
	}
	return r.body, err
}

// roundTrip writes a request, and reads exactly one response.
func roundTrip(conn net.Conn, request []byte) (r response, err error) {
	if _, err := conn.Write(request); err != nil {
		return r, err
	}
	var received []byte
	for size := prefixBytes; size > len(received); {
		missing := make([]byte, size-len(received))
		if _, err := io.ReadFull(conn, missing); err != nil {
			return r, err
		}
		received = append(received, missing...)
		size, err = r.decode(received)
		if err != nil {
			return r, err
		}
	}
	return r, nil
}
