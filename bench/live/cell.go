package live

import (
	"encoding/gob"
	"encoding/json"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"

	"commitlab/bench/result"
)

// message is sent from a benchmark's child process to the live view. The first message holds the
// address of the child's pprof server. Each later one holds the measurements of one reporting
// interval.
type message struct {
	Profiles string // address of the child's profile server
	Tick     result.Tick
	Counters json.RawMessage // Tick.Counters as JSON
}

// Send connects a benchmark's child process to the live view in its parent, which reads the other
// end of w with Receive. It returns a function that sends the measurements of one reporting
// interval. It also serves pprof on a loopback port until the process exits.
func Send(w io.Writer) (func(result.Tick), error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	go func() { _ = http.Serve(listener, debug()) }() // runs until the process exits
	to := gob.NewEncoder(w)
	if err := to.Encode(message{Profiles: listener.Addr().String()}); err != nil {
		return nil, err
	}
	return func(t result.Tick) {
		m := message{Tick: t}
		// The result writer reports any error.
		m.Counters, _ = json.Marshal(t.Counters)
		m.Tick.Counters, m.Tick.Stages, m.Tick.Bystanders = nil, nil, nil // not used by the view
		// The run continues even if the view is closed.
		_ = to.Encode(m)
	}, nil
}

// Receive reads the messages that a child process writes with Send, until r ends.
func (v *View) Receive(r io.Reader) {
	defer io.Copy(io.Discard, r) // the child must never block on a full pipe
	defer v.measuredBy(http.HandlerFunc(noRun))
	from := gob.NewDecoder(r)
	for {
		var m message
		if err := from.Decode(&m); err != nil {
			return
		}
		if m.Profiles != "" {
			v.measuredBy(proxy(m.Profiles))
			continue
		}
		m.Tick.Counters = m.Counters
		v.Tick(m.Tick)
	}
}

func (v *View) measuredBy(profiles http.Handler) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.profiles = profiles
}

func noRun(w http.ResponseWriter, _ *http.Request) {
	http.Error(w, "No run is in progress, so there is no process to profile. Try again during a run, or use loadgen run for a single long run.", http.StatusServiceUnavailable)
}

func proxy(address string) http.Handler {
	p := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: address})
	p.ErrorLog = log.New(io.Discard, "", 0)
	p.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) {
		http.Error(w, "The run ended before the profile was complete. Request fewer seconds, or use loadgen run for a single long run.", http.StatusBadGateway)
	}
	return p
}
