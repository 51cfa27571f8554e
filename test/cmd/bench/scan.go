//go:build linux

package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/netlab"
)

// scan measures a scan of 4,096 addresses beside nmap. Both run in network namespaces without a route to any other network.
func (b *bench) scan(ctx context.Context) error {
	addresses, targets := 4096, "10.2.0.0/20"
	if b.short {
		addresses, targets = 256, "10.2.0.0/24"
	}
	lab, err := netlab.New("scanner", "servers")
	if err != nil {
		return err
	}
	defer lab.Close()
	home, open := lab.Host(1), addresses/16
	var connections atomic.Int64
	for i := range open {
		l, err := lab.Host(2).Listen("tcp", fmt.Sprintf("10.2.%d.%d:443", i/16, i%16*16+1))
		if err != nil {
			return err
		}
		server := &httptest.Server{Listener: l, TLS: &tls.Config{}, Config: &http.Server{ErrorLog: log.New(io.Discard, "", 0),
			ConnState: func(_ net.Conn, s http.ConnState) {
				if s == http.StateNew {
					connections.Add(1)
				}
			}}}
		server.StartTLS()
		defer server.Close()
	}
	p, err := controllers.Start(ctx, controllers.Options{Dir: filepath.Join(b.work, "scan"), Bin: b.bin, Root: "lab",
		Regions: []string{"eu-west"}, From: home, Place: func(int) *netlab.Host { return home }})
	if p != nil {
		defer p.Stop()
	}
	if err != nil {
		return err
	}
	ours, err := timeScan(ctx, p.API, targets, open)
	if err != nil {
		return err
	}
	perPort := float64(connections.Load()) / float64(open)

	nmap := append(home.Enter(), "nmap", "-n", "-Pn", "-sT", "-T5", "-p", "443", "--script", "ssl-cert", targets)
	began := time.Now()
	out, err := exec.CommandContext(ctx, nmap[0], nmap[1:]...).Output()
	theirs := time.Since(began)
	if err != nil {
		return fmt.Errorf("nmap: %w", err)
	}
	load := fmt.Sprintf("%d addresses, one port, %d open; nmap found %d certificates", addresses, open,
		strings.Count(string(out), "ssl-cert: Subject"))
	b.add(figure{Name: "network scan without a rate limit", Value: ms(ours), Unit: "ms", Load: load,
		Peer: "nmap -T5 --script ssl-cert", PeerValue: num(ms(theirs)), Goal: "<= 1/3 of peer", Holds: yes(3*ours <= theirs)})
	b.add(figure{Name: "connections of a scan to an open port", Value: perPort, Load: load, Goal: "<= 2", Holds: yes(perPort <= 2)})
	return nil
}

// timeScan returns the time from the request until the job has stored all results.
func timeScan(ctx context.Context, api *controllers.API, targets string, open int) (time.Duration, error) {
	const scans, unlimited = "/v1/tenants/default/scans", 1_000_000
	var job struct {
		Name, State string
		Result      struct{ OpenPorts int }
	}
	err := cmp.Or(
		api.Do(ctx, http.MethodPost, "/v1/system/scanRanges:allow",
			map[string]any{"tenant": "default", "range": targets, "maxRate": unlimited}, nil),
		api.Do(ctx, http.MethodPost, scans,
			map[string]any{"id": "all", "targets": []string{targets}, "ports": []string{"443"}, "rate": unlimited}, nil))
	began := time.Now()
	err = cmp.Or(err, api.Do(ctx, http.MethodPost, scans+"/all:run", nil, &job))
	for err == nil && (job.State == "queued" || job.State == "running") {
		time.Sleep(10 * time.Millisecond)
		err = api.Do(ctx, http.MethodGet, "/v1/"+job.Name, nil, &job)
	}
	if err == nil && job.Result.OpenPorts != open {
		err = fmt.Errorf("the scan %s, and found %d of %d open ports", job.State, job.Result.OpenPorts, open)
	}
	return time.Since(began), err
}
