//go:build linux

package fleetsim

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/netlab"
	"github.com/cassandra-security-manager/csm/test/harness/port"
	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// Fleet is a simulated fleet in a process of its own.
type Fleet struct {
	Spec
	*process.Process
	host *netlab.Host
}

// Over makes a spec of a fleet that belongs to a control plane.
func Over(p *controllers.Plane, dir string, seed uint64, pace Pace, rings ...Ring) (Spec, error) {
	f := p.Fleet("")
	s := Spec{Dir: dir, Controllers: f.Controllers, Pin: f.Pin, Seed: seed, Pace: pace, Rings: rings}
	free, err := port.Free()
	s.Listen = fmt.Sprint("127.0.0.1:", free)
	return s, err
}

// TokensOf makes join tokens over REST, as an administrator does.
func TokensOf(p *controllers.Plane) Tokens {
	return func(ctx context.Context, cluster, node string, ip netip.Addr) (string, error) {
		var made struct{ Token string }
		for {
			err := p.API.Do(ctx, http.MethodPost, "/v1/tenants/default/clusters/"+cluster+"/joinTokens",
				map[string]any{"node": node, "ips": []string{ip.String(), ClientAddress(ip).String()}}, &made)
			var refused *controllers.Problem
			if !errors.As(err, &refused) || !again(refused) {
				return made.Token, err
			}
			select {
			case <-time.After(time.Second):
			case <-ctx.Done():
				return "", err
			}
		}
	}
}

// again reports whether a request may be retried: after the rate limit, a busy quorum, or a token whose answer was
// lost.
func again(p *controllers.Problem) bool {
	return p.Status == http.StatusTooManyRequests || p.Status == http.StatusServiceUnavailable ||
		p.Status == http.StatusGatewayTimeout || p.Reason == "token-shown"
}

// Start starts the program of folder bin over a fleet that is laid out. Its agents are meant to be on hosts of their own: here they get
// what the controllers leave them of the processors.
func Start(s Spec, bin string) (*Fleet, error) { return StartIn(nil, s, bin) }

// StartIn starts it in a host of a lab; nil is this machine. env is added to its environment.
func StartIn(h *netlab.Host, s Spec, bin string, env ...string) (*Fleet, error) {
	data, err := json.Marshal(s)
	if err != nil {
		return nil, err
	}
	name := filepath.Join(s.Dir, fmt.Sprintf("fleet-%d.json", s.Rings[0].First))
	if err := os.WriteFile(name, data, 0o600); err != nil {
		return nil, err
	}
	var network *os.File
	if h != nil {
		network = h.Namespace
	}

	lessGC := []string{"GOGC=400", "GOMEMLIMIT=7GiB"} // two simulators and three controllers fit into 24 GB
	p, err := process.Start(process.Spec{Name: "fleetsim", Network: network, Path: "nice",
		Args: []string{"-n", "4", filepath.Join(bin, "fleetsim"), name}, Env: append(lessGC, env...), Dir: s.Dir, Log: name + ".log"})
	return &Fleet{s, p, h}, err
}

// Agents are told by the program.
func (f *Fleet) Agents(ctx context.Context) (all []Agent, err error) {
	if !f.Running() {
		return nil, fmt.Errorf("the simulator has ended: %s", f.Tail(5))
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	q, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+f.Listen+"/", nil)
	if err != nil {
		return nil, err
	}
	client := http.DefaultClient
	if f.host != nil {
		t := &http.Transport{DialContext: f.host.DialContext, DisableKeepAlives: true}
		client = &http.Client{Transport: t}
	}
	resp, err := client.Do(q)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	return all, json.NewDecoder(resp.Body).Decode(&all)
}
