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

// Listen serves a new View at address, such as 127.0.0.1:6060, until Close. Without a host that is
// the loopback interface, and port 0 is any that is free. Without an address the View is nil.
func Listen(address string) (*View, error) {
	if address == "" {
		return nil, nil
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, fmt.Errorf("want an address with a port, such as 127.0.0.1:6060: %w", err)
	}
	if host == "" {
		host = "127.0.0.1"
	}
	listener, err := net.Listen("tcp", net.JoinHostPort(host, port))
	if err != nil {
		return nil, fmt.Errorf("%w; choose another port, or 0 for any that is free", err)
	}
	v := &View{address: listener.Addr().String(), closing: make(chan struct{}), changed: make(chan struct{}), profiles: debug()}
	v.server = &http.Server{Handler: v.handler(), ErrorLog: log.New(io.Discard, "", 0)}
	go func() { _ = v.server.Serve(listener) }() // until Close
	return v, nil
}

// Where is the address of the page, with a warning if other machines may reach it.
func (v *View) Where() string {
	text := "watch it at http://" + v.address + "/"
	if host, _, _ := net.SplitHostPort(v.address); !net.ParseIP(host).IsLoopback() {
		text += "; warning: other machines can reach this address, read all figures and take profiles, which disturbs the run"
	}
	return text
}

func (v *View) handler() http.Handler {
	metrics := prometheus.NewRegistry()
	metrics.MustRegister(collector{v})
	m := http.NewServeMux()
	m.HandleFunc("GET /{$}", v.page)
	m.HandleFunc("GET /figures", v.figures)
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

// longestClose bounds the wait for those who are being answered: a profile may take minutes.
const longestClose = 300 * time.Millisecond

// Close gives open pages the last figures and ends the listener.
func (v *View) Close() {
	if v == nil {
		return
	}
	close(v.closing)
	ctx, cancel := context.WithTimeout(context.Background(), longestClose)
	defer cancel()
	if v.server.Shutdown(ctx) != nil {
		_ = v.server.Close() // nothing is left to be lost
	}
}
