package live

import (
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/pprof"
	"time"

	"github.com/felixge/fgprof"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"commitlab/bench/profile"
)

// Listen serves a new View at an address such as 127.0.0.1:6060 until Close is called. An empty
// host means the loopback interface, and port 0 selects a free port. If address is empty, Listen
// returns a nil View.
func Listen(address string) (*View, error) {
	if address == "" {
		return nil, nil
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, fmt.Errorf("the address must include a port, as in 127.0.0.1:6060: %w", err)
	}
	if host == "" {
		host = "127.0.0.1"
	}
	listener, err := net.Listen("tcp", net.JoinHostPort(host, port))
	if err != nil {
		return nil, fmt.Errorf("%w; choose another port, or use port 0 to select a free one", err)
	}
	v := &View{address: listener.Addr().String(), closing: make(chan struct{}), changed: make(chan struct{}), profiles: debug()}
	v.server = &http.Server{Handler: v.handler(), ErrorLog: log.New(io.Discard, "", 0)}
	go func() { _ = v.server.Serve(listener) }() // runs until Close
	return v, nil
}

// Where returns a message with the URL of the page, and a warning if other machines can reach it.
func (v *View) Where() string {
	text := "live view: http://" + v.address + "/"
	if host, _, _ := net.SplitHostPort(v.address); !net.ParseIP(host).IsLoopback() {
		text += "; warning: other machines can reach this address, read all results and take profiles, which disturbs the run"
	}
	return text
}

func (v *View) handler() http.Handler {
	metrics := prometheus.NewRegistry()
	metrics.MustRegister(collector{v})
	m := http.NewServeMux()
	m.HandleFunc("GET /{$}", v.page)
	m.HandleFunc("GET /content", v.content)
	m.Handle("GET /metrics", promhttp.HandlerFor(metrics, promhttp.HandlerOpts{}))
	m.HandleFunc("/debug/", func(w http.ResponseWriter, r *http.Request) {
		v.mu.Lock()
		profiles := v.profiles
		v.mu.Unlock()
		profiles.ServeHTTP(w, r)
	})
	return m
}

// debug serves the profiles of this process.
func debug() http.Handler {
	profile.SampleAllocations()
	m := http.NewServeMux()
	m.HandleFunc("/debug/pprof/", pprof.Index)
	m.HandleFunc("/debug/pprof/cmdline", pprof.Cmdline)
	m.HandleFunc("/debug/pprof/profile", pprof.Profile)
	m.HandleFunc("/debug/pprof/symbol", pprof.Symbol)
	m.HandleFunc("/debug/pprof/trace", pprof.Trace)
	m.Handle("/debug/fgprof", fgprof.Handler())
	return m
}

// longestClose limits how long Close waits for requests in progress, because a profile can take
// minutes.
const longestClose = 300 * time.Millisecond

// Close sends the final values to open pages and stops the server.
func (v *View) Close() {
	if v == nil {
		return
	}
	close(v.closing)
	v.stopServer()
}

func (v *View) stopServer() {
	ctx, cancel := context.WithTimeout(context.Background(), longestClose)
	defer cancel()
	if v.server.Shutdown(ctx) != nil {
		_ = v.server.Close() // only aborts the remaining requests
	}
}
