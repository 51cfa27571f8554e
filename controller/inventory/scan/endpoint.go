package scan

import (
	"context"
	"encoding/json"
	"iter"
	"net/netip"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

const endpointsPerRead = 500

// Endpoint is an open port as a scan last saw it, with its chains.
type Endpoint struct {
	// Host is the address or DNS name that the scan lists. Address includes the port.
	Host, Address string
	Record
	Since, SeenTime time.Time
}

// Key orders the endpoints of a scan.
func (e Endpoint) Key() string { return e.Host + " " + e.Address }

func (e Endpoint) addrPort() netip.AddrPort {
	at, _ := netip.ParseAddrPort(e.Address) // a run wrote it
	return at
}

// Endpoints yields the scan's results after the one with the given Key, including those that are Gone.
func (s Scan) Endpoints(ctx context.Context, store state.Viewer, after string) iter.Seq2[Endpoint, error] {
	return func(yield func(Endpoint, error) bool) {
		host, address, _ := strings.Cut(after, " ")
		for scope := s.scope(); ; {
			page, err := readEndpoints(ctx, store, s.Name, `(host, address) > (?, ?) ORDER BY host, address LIMIT ?`,
				host, address, endpointsPerRead)
			if err != nil {
				yield(Endpoint{}, err)
				return
			}
			for _, e := range page {
				if host, address = e.Host, e.Address; !scope.covers(host, e.addrPort()) {
					e.Missed = notListed
				}
				if !yield(e, nil) {
					return
				}
			}
			if len(page) < endpointsPerRead {
				return
			}
		}
	}
}

func readEndpoints(ctx context.Context, store state.Viewer, scan, where string, args ...any) ([]Endpoint, error) {
	return state.Read(ctx, store, func(ctx context.Context, q state.Querier) ([]Endpoint, error) {
		all, err := state.Collect(ctx, q, scanEndpoint, `SELECT host, address, result, since_ms, seen_ms FROM scan_endpoints
			WHERE scan = ? AND `+where, append([]any{scan}, args...)...)
		for i := 0; i < len(all) && err == nil; i++ {
			var served [][]byte
			served, err = state.Collect(ctx, q, state.Bytes, `SELECT der FROM served_certificates
				CROSS JOIN served_bodies USING (sha256) WHERE `+sameEndpoint+` ORDER BY position`, scan, all[i].Host, all[i].Address)
			all[i].setChains(served)
		}
		return all, err
	})
}

func (e *Endpoint) setChains(served [][]byte) {
	if e.Chain = served; len(e.Positions) < 2 {
		return
	}
	chains := make([][][]byte, len(e.Positions))
	for i, positions := range e.Positions {
		for _, at := range positions {
			if at >= len(served) {
				return
			}
			chains[i] = append(chains[i], served[at])
		}
	}
	e.Chain, e.OtherChains = chains[0], chains[1:]
}

func scanEndpoint(row state.Scanner) (e Endpoint, err error) {
	var result []byte
	if err := row.Scan(&e.Host, &e.Address, &result, state.Millis(&e.Since), state.Millis(&e.SeenTime)); err != nil {
		return e, err
	}
	err = json.Unmarshal(result, &e.Record)
	return e, err
}
