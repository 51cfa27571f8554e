package storeupdate

import (
	"crypto/sha256"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Guard runs in Apply, in the transaction that records a certificate as issued. It does not trust the controller that signed, whose
// view may be older than a freeze, a rejoin or the end of a claim.
//
// A node's certificate needs an open claim of that node and may carry only the node's names. Guard records the leaf in the claim. An
// agent's identity certificate passes while the agent is active. Certificates for neither a node nor an agent always pass.
func Guard(a *state.Apply, c *clusterv1.RecordCertificate) error {
	if c.GetNode() == "" {
		return identityAllowed(a, c.GetIdentity())
	}
	if c.GetTask() != "" || c.GetTemplate() == TemplateProbe {
		return probeAllowed(a, c)
	}
	m, err := fleetdb.ReadMove(a, c.Claim)
	if err != nil {
		return err
	}
	n, err := fleetdb.ReadNode(a, m.Node)
	if err != nil {
		return err
	}
	switch {
	case m.Node != c.Node || m.Store != c.Store:
		return fault.New(fault.Refused, "not-your-claim", "the claim is not for store %.63q of %.200q", c.Store, c.Node)
	case c.Incarnation != n.Incarnation || m.Incarnation != n.Incarnation:
		return fleetdb.OldIncarnation(n, c.Incarnation)
	case m.Kind == agentv1.MoveKind_MOVE_KIND_GIVE_BACK:
		return fault.New(fault.Refused, "no-leaf-wanted", "store %s of %s gets a certificate back that it had before, not one of ours",
			m.Store, resource.Short(n.Name))
	case m.State != fleetdb.MoveOpen || m.Expires <= a.Now.UnixMilli():
		return fault.New(fault.Stale, "claim-closed", "the claim ended at %s", state.Time(m.Expires).Format(time.RFC3339)).Do("claim again")
	}
	if err := (fleetdb.Caller{Node: n.Name, State: n.Agent.State, Reason: n.Agent.Reason}).Allowed(); err != nil {
		return err
	}
	if err := mayAct(a, n); err != nil {
		return err
	}
	if err := namesAllowed(a, n, m.Store, c.Names); err != nil {
		return err
	}
	if err := checkAuthority(a, m, c.Issuer); err != nil {
		return err
	}
	leaf := sha256.Sum256(c.Der)
	if _, err := a.Exec(`UPDATE moves SET issued_sha256 = ?, issued_renew_at_ms = ?, issued_issuer = ?, issued_issuer_sha256 = ? WHERE claim = ?`,
		leaf[:], c.RenewAtMs, c.Issuer, c.IssuerSha256, m.Claim); err != nil {
		return err
	}
	if m.Alone && m.Kind != agentv1.MoveKind_MOVE_KIND_FIRST {
		// The node may serve the new leaf from now on. Other nodes wait until it is proved or rolled back.
		if _, err := a.Exec(`UPDATE stores SET unproved = 1 WHERE name = ?`, resource.Store(m.Node, m.Store)); err != nil {
			return err
		}
	}
	a.Touch(state.Updated, n.Name)
	return nil
}

// identityAllowed refuses to renew the identity of an agent that was suspended, revoked or replaced during its request.
func identityAllowed(a *state.Apply, spiffe string) error {
	if spiffe == "" {
		return nil
	}
	id, err := identity.Parse(spiffe)
	if err != nil {
		return err
	}
	if id.Kind != identity.Agent {
		return nil
	}
	uid, incarnation, err := id.AgentParts()
	if err != nil {
		return err
	}
	_, err = fleetdb.ActiveAgent(a, uid, incarnation)
	return err
}

// namesAllowed accepts only the node's current names, those that its cluster shares, and the SPIFFE ID of its full name. With any
// other name, the node could pose as another host.
func namesAllowed(a *state.Apply, n fleetdb.Node, store string, names []*clusterv1.CertificateName) error {
	var column string
	if err := a.QueryRow(`SELECT names FROM nodes WHERE name = ?`, n.Name).Scan(&column); err != nil {
		return err
	}
	allowed, err := nodenames.FromColumn(column)
	if err != nil {
		return err
	}
	if allowed, err = allowed.WithShared(a.Context(), a.Querier(), n.Cluster, store); err != nil {
		return err
	}
	spiffe := "/node/" + strings.Join([]string{resource.Segment(n.Name, "tenants"), resource.Segment(n.Name, "clusters"),
		resource.Segment(n.Name, "nodes")}, "/")
	for _, x := range names {
		ok := false
		switch x.Kind {
		case "dns":
			ok = slices.Contains(allowed.DNS, x.Value)
		case "ip":
			ok = slices.Contains(allowed.IPs, x.Value)
		case "uri":
			ok = strings.HasPrefix(x.Value, "spiffe://") && strings.HasSuffix(x.Value, spiffe)
		case "cn":
			ok = x.Value == resource.Last(n.Name) || slices.Contains(allowed.DNS, x.Value) || slices.Contains(allowed.IPs, x.Value)
		}
		if !ok {
			return fault.New(fault.Refused, "name-not-allowed", "%s may not carry the %s name %.200q", resource.Short(n.Name),
				x.Kind, x.Value).
				Do("see what it may carry with `csm node get %s`", resource.Short(n.Name))
		}
	}
	return nil
}
