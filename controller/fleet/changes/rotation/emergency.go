package rotation

import (
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// The checks that an emergency relaxes unless the operator keeps them. An emergency never relaxes trust between live
// members. It also still waits for each registered application that has no exception.
const (
	relaxWidth  = "width"   // nodes that hold the same data do not move together
	relaxCanary = "canary"  // other nodes wait until the first node's clients have reconnected
	relaxSeen   = "seen"    // the retire waits for unregistered clients
	relaxByHand = "by-hand" // an operator must confirm the retire

	relaxStreams  = rollout.WaiveStreams // no node begins while a member streams, joins, leaves or moves
	relaxVersions = "one-version"        // all members run one release line of Cassandra
)

var relaxable = []string{relaxWidth, relaxCanary, relaxSeen, relaxByHand, relaxStreams, relaxVersions}

// Wanted is a request for a rotation.
type Wanted struct {
	Cluster, Authority string
	// Peers replaces only the peer CA. Authority is then empty.
	Peers bool
	// Emergency means that the old CA's key may be compromised, so speed matters more than the risks in Relaxation.
	Emergency bool
	// Keep names the gates that must not be relaxed.
	Keep []string

	isAutomatic bool
}

func (w Wanted) check() error {
	if w.Peers != (w.Authority == "") {
		return fault.New(fault.Invalid, "no-authority", "a rotation needs either the next CA or peers").
			Do("add --to CA, or --internode to replace only the CA of the internode ports")
	}
	if w.Peers {
		return nil
	}
	return registry.CheckSameTenant(w.Cluster, w.Authority)
}

// relaxedCodes returns the codes of the relaxed gates, in order.
func (w Wanted) relaxedCodes() ([]string, error) {
	if w.isAutomatic {
		return []string{relaxByHand}, nil
	}

	if !w.Emergency {
		if len(w.Keep) > 0 {
			return nil, fault.New(fault.Invalid, "not-an-emergency", "only an emergency gives anything up").
				Do("leave --keep out, or add --emergency")
		}
		return nil, nil
	}
	for _, k := range w.Keep {
		if !slices.Contains(relaxable, k) {
			return nil, fault.New(fault.Invalid, "bad-keep", "an emergency does not give up %.40q", k).
				Do("use one of %v; all else is kept always", relaxable)
		}
	}
	return slices.DeleteFunc(slices.Clone(relaxable), func(x string) bool {
		concernsClients := x == relaxCanary || x == relaxSeen
		return slices.Contains(w.Keep, x) || w.Peers && concernsClients
	}), nil
}

// relaxes reports whether this rotation relaxes a check. It ignores codes in the state that are not in relaxable.
func (v View) relaxes(code string) bool {
	return v.Emergency && slices.Contains(relaxable, code) && slices.Contains(v.Relaxed, code)
}

// Relaxation is one check that an emergency skips, with its risk.
type Relaxation struct {
	Code string `json:"code" doc:"as --keep takes it"`
	// GivesUp is what the rotation does not wait for. Risk is what may break as a result.
	GivesUp string `json:"givesUp"`
	Risk    string `json:"risk"`
	// Who lists the known clients at risk. They change often, so they are not part of the plan's hash.
	Who []string `json:"who,omitempty"`
}

// relaxations describes the checks that an emergency skips.
func (v View) relaxations() (out []Relaxation) {
	var seen []string
	for _, x := range v.awaitedClients("") {
		seen = append(seen, x.Name+": "+x.describe())
	}
	for _, code := range relaxable {
		if !v.relaxes(code) {
			continue
		}
		r := Relaxation{Code: code}
		switch code {
		case relaxWidth:
			r.GivesUp = fmt.Sprintf("%d nodes get the new CA at once; the later phases change %d at a time", wideTrust, v.Wide)
			r.Risk = "a fault in the new files can reach that many nodes; one node still goes first"
			if v.Wide > 1 {
				r.Risk += ". A keyspace whose replicas are not placed by rack can then lose its quorum"
			} else {
				r.GivesUp += ", because a data centre has fewer than three racks"
			}
		case relaxCanary:
			r.GivesUp = "no node waits until the clients of the first one have reconnected"
			r.Risk, r.Who = "clients that do not trust the new CA are refused by every node within minutes, when they connect", seen
		case relaxSeen:
			r.GivesUp = "the old CA is withdrawn before unregistered clients have reconnected"
			r.Risk, r.Who = "those that show a certificate of the old CA are refused from then on, and there is no way back", seen
		case relaxByHand:
			r.GivesUp = "CSM withdraws the old CA without asking again"
			r.Risk = "no rollback is possible afterwards; an earlier one returns to the compromised CA"
		case relaxStreams:
			r.GivesUp = "nodes change while members stream, join, leave or move"
			r.Risk = "streams survive the new certificates, but fail when CSM closes the old connections: start that rebuild, " +
				"bootstrap, decommission or move again afterwards"
		case relaxVersions:
			r.GivesUp = "the rotation runs during an upgrade of Cassandra"
			r.Risk = "release lines reload their files differently, so the first node does not show how the others behave; each node is still proved"
		}
		out = append(out, r)
	}
	return out
}

// wideTrust is how many nodes get anchors at once in an emergency. Added trust cannot break a connection.
const wideTrust = ring.MaxWidth

// waveWidth returns how many nodes the waves of a kind move at once, or 0 for the default.
func (v View) waveWidth(kind string) int {
	switch {
	case !v.relaxes(relaxWidth):
		return 0
	case kind == rollout.Trust:
		return wideTrust
	}
	return v.Wide
}

// refuseUselessEmergency refuses an emergency that would leave the old CA trusted.
func refuseUselessEmergency(r row) []Reason {
	if !r.emergency || len(r.sumsBefore) > 0 || r.kind == Peer {
		return nil
	}
	why := cause.Cause{Code: cause.NothingWithdrawn, Case: cause.RootStays}
	if r.kind == Takeover {
		why.Case = cause.ForeignAnchors
	}
	return []Reason{{Code: "nothing-withdrawn", Cause: why}}
}

// compromiseNotes returns notes for an operator who suspects that a CA key is compromised.
func (s *viewLoader) compromiseNotes() ([]string, error) {
	if !s.r.emergency || len(s.r.sumsBefore) == 0 {
		return nil, nil
	}
	out := []string{
		"trust is withdrawn last: nodes accept the old CA until all have new certificates",
		"connections outlive certificates: to end an intruder's CQL sessions, change the password or drop the role",
		"until clients remove the old CA from their truststores, its key can pose as a node to them",
	}
	if s.r.kind == Peer { // no client and no other cluster trusts it
		return []string{out[0], "internode connections outlive certificates, so the old ones must end after the withdrawal"}, nil
	}
	all, err := trust.ClustersTrusting(s.ctx, s.q, s.r.sumsBefore)
	for _, c := range all {
		if c != s.r.cluster {
			out = append(out, fmt.Sprintf("%s has the same CA and goes on trusting it: it needs an emergency rotation of its own",
				shortName(c)))
		}
	}
	return out, err
}
