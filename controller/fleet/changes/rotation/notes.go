package rotation

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// whyUnprovable explains why a node's internode port cannot be proved. It is empty if it can, or if the settings are
// unknown.
func whyUnprovable(internode *agentv1.TLSSection) string {
	switch mode := internode.GetMode(); mode {
	case "none":
		return "internode: internode_encryption is none: nodes show each other no certificate, so there is no trust between them to prove or to lose"
	case "dc", "rack":
		return fmt.Sprintf("internode: internode_encryption is %s: within a %s nodes speak plaintext, so a neighbour there proves nothing of the links that are encrypted",
			mode, placeNames[mode])
	}
	return ""
}

var placeNames = map[string]string{"dc": "data centre", "rack": "rack"}

// planNotes returns what an operator should know before starting, apart from the gates. Notes change often, so they are not
// part of the plan's hash.
func (s *viewLoader) planNotes(v View) ([]string, error) {
	h, err := ring.Health(s.ctx, s.q, s.r.cluster)
	if err != nil {
		return nil, err
	}
	out, err := s.stillAsideNotes(v)
	if err != nil {
		return nil, err
	}
	if n := len(v.Members); n == 1 {
		out = append(out, "a ring of one has no neighbour: the node proves itself, and no other node checks what it serves")
	}
	if len(h.SingleReplica) > 0 {
		out = append(out, fmt.Sprintf("keyspaces of one replica: %s: their data cannot be read while its node restarts; a rotation restarts none by itself, but a host that cannot end old connections needs it",
			strings.Join(few.Items(h.SingleReplica, 5), ", ")))
	} else if !slices.ContainsFunc(h.Members, func(m ring.MemberHealth) bool { return m.HealthSeq > 0 || !m.Seen.IsZero() }) {
		out = append(out, "whether a keyspace has one replica only is not known: no agent has read it over CQL (docs/guides/agent.md)")
	}
	if s.r.kind == Takeover {
		out = append(out, restoreNotes(s.statuses)...)
	}
	weaker, err := s.weakerKeyNotes()
	if err != nil {
		return nil, err
	}
	out = append(out, weaker...)
	if !v.relaxes(relaxWidth) {
		out = append(out, s.paceNote())
	}
	return out, nil
}

// weakerKeyNotes warns if the ring leaves keys in an HSM or Vault for sealed ones.
func (s *viewLoader) weakerKeyNotes() ([]string, error) {
	if s.r.before == "" || s.r.before == s.r.after {
		return nil, nil
	}

	before, err1 := authority.InState(s.ctx, s.q, s.r.before)
	after, err2 := authority.InState(s.ctx, s.q, s.r.after)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}

	isHeld := func(i authority.Issuer) bool { return i.Holder() != "" }
	if !slices.ContainsFunc(before.Issuers, isHeld) || slices.ContainsFunc(after.Issuers, isHeld) {
		return nil, nil
	}
	return []string{fmt.Sprintf("%s has keys in an HSM or Vault, but the controllers hold those of %s, and of any peer CA made for it",
		shortName(s.r.before), shortName(s.r.after))}, nil
}

// stillAsideNotes warns of members that have not finished the previous rotation.
func (s *viewLoader) stillAsideNotes(v View) (out []string, err error) {
	ended, err := endedWithAsides(s.ctx, s.q)
	i := slices.IndexFunc(ended, func(r row) bool { return r.cluster == s.r.cluster })
	if err != nil || i < 0 {
		return nil, err
	}
	asides, err := ended[i].effectiveAsides(s.ctx, s.q)
	for _, m := range v.Members {
		if slices.ContainsFunc(asides, func(x Aside) bool { return x.HostID == m.HostID }) {
			out = append(out, fmt.Sprintf("%s was set aside in %s and has not caught up, so its peers may refuse its certificate: "+
				"let its agent install a new one before its Cassandra starts", m.Name, shortName(ended[i].name)))
		}
	}
	return out, err
}
