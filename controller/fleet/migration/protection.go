package migration

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/controller/fleet/record"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// Protection says on how many nodes one protection is in force.
type Protection struct {
	Name  string `json:"name" example:"logins"`
	Title string `json:"title" example:"logins"`
	State string `json:"state" enum:"on,partly,off,unknown" doc:"by the settings that Cassandra runs with; on needs a report of every node"`
	Nodes int    `json:"nodes" doc:"nodes that run with it"`
	// TestTime is that of the attempt at the end of securing.
	TestTime time.Time `json:"testTime,omitzero" doc:"when every node last refused an attempt without it"`
}

var protections = []struct {
	name, title, attempt string
	inForce              func(tlschange.Settings) bool
}{
	{"internode-tls", "TLS between nodes", "", func(s tlschange.Settings) bool { return s.Internode.Mode == "all" && !s.Internode.Optional }},
	{"client-tls", "TLS for clients", tlschange.TryPlaintext, func(s tlschange.Settings) bool { return !s.Client.AcceptsPlaintext() }},
	{"client-certificates", "client certificates", tlschange.TryNoCertificate,
		func(s tlschange.Settings) bool { return !s.Client.AcceptsPlaintext() && s.Client.ClientAuth == "true" }},
	{"logins", "logins", tlschange.TryNoLogin, tlschange.Settings.HasLogins},
}

// Protections returns what the nodes of a cluster require. isRunning says of which nodes there is a current report.
func (m Migrations) Protections(ctx context.Context, cluster string, isRunning func(node string) bool) ([]Protection, error) {
	return state.Read(ctx, m.Store, func(ctx context.Context, q state.Querier) ([]Protection, error) {
		nodes, err := move.Standings(ctx, q, cluster, m.Clock.Now())
		if err != nil {
			return nil, fmt.Errorf("read the nodes of %s: %w", cluster, err)
		}

		var settings []*tlschange.Settings
		for i, n := range nodes {
			if isRunning(n.Node) {
				settings = append(settings, runningSettings(&nodes[i]))
			} else if n.Agent != record.Revoked {
				settings = append(settings, nil)
			}
		}

		runs, err := readRuns(ctx, q, `cluster = ?1 AND end_ms >= (SELECT created_ms FROM clusters WHERE name = ?1)`, cluster)
		if err != nil {
			return nil, fmt.Errorf("read the migrations of %s: %w", cluster, err)
		}

		var proofs []SecureProof
		if i := slices.IndexFunc(runs, func(r *run) bool { return r.Spec.Goal != Restart }); i >= 0 && runs[i].Secure != nil {
			proofs = runs[i].secureProgress().Proofs
		}
		return judgeProtections(settings, proofs), nil
	})
}

// judgeProtections takes nil for a node whose settings are unknown.
func judgeProtections(nodes []*tlschange.Settings, proofs []SecureProof) (out []Protection) {
	for _, rule := range protections {
		p, without := Protection{Name: rule.name, Title: rule.title}, 0
		for _, s := range nodes {
			if s != nil && rule.inForce(*s) {
				p.Nodes++
			} else if s != nil {
				without++
			}
		}

		switch {
		case p.Nodes > 0 && without > 0:
			p.State = "partly"
		case without > 0:
			p.State = "off"
		case len(nodes) == 0 || p.Nodes < len(nodes):
			p.State = "unknown"
		default:
			p.State = "on"
		}

		for _, proof := range proofs {
			if p.State == "on" && proof.Attempt == rule.attempt && proof.Nodes >= p.Nodes {
				p.TestTime = proof.Time
			}
		}
		out = append(out, p)
	}
	return out
}
