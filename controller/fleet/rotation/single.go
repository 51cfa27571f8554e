package rotation

import "github.com/cassandra-security-manager/csm/controller/platform/state"

// schemaSingleTakeover is the alteration since which the take-over of a ring of one needs no marker. It changes no table.
const schemaSingleTakeover = 800

// exemptSingleNode drops the marker from the take-over of a ring of one. A marker is a new certificate of the previous CA,
// which CSM cannot issue in a take-over. It shows that a node trusts the peers that it dials, and this node has none.
func (s *sight) exemptSingleNode(members []Member) error {
	if s.r.kind != Takeover || len(members) != 1 {
		return nil
	}
	if on, err := state.InForce(s.ctx, s.q, schemaSingleTakeover); err != nil || !on {
		return err
	}
	for _, store := range members[0].Stores {
		for i := range store.Ports {
			if p := &store.Ports[i]; p.Marker {
				p.Marker, p.Exempt = false, "asks for no certificate, and the node has no peer to dial: there is no trust to prove"
			}
		}
	}
	return nil
}
