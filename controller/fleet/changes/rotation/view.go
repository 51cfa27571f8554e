package rotation

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing/nodetarget"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ledger/lookup"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// viewLoader reads a View. Decisions, guards and readers share it, so that an explanation matches what happens.
type viewLoader struct {
	ctx context.Context
	q   state.Querier
	now time.Time
	r   row
	// issuers maps the SHA-256 of a leaf to the name of its issuer.
	issuers map[string]string
	// loadStores caches the nodes in statuses, and its result in stored.
	statuses []storeupdate.NodeStatus
	topology ring.Topology
	stored   map[string][]Store
	// unstoredAsides holds the members that the present command sets aside.
	unstoredAsides []Aside
}

func newViewLoader(ctx context.Context, q state.Querier, now time.Time, r row) *viewLoader {
	return &viewLoader{ctx: ctx, q: q, now: now, r: r, issuers: map[string]string{}}
}

// fullView reads the complete View.
func (s *viewLoader) fullView(waves Waves) (View, error) {
	v, err := s.ringView(waves)
	if err == nil {
		v.Clients, err = s.breakingClients()
	}
	return v, err
}

// phaseView reads what Decide needs. Application certificates matter only in phases that precede a withdrawal.
func (s *viewLoader) phaseView(waves Waves) (View, error) {
	if s.r.phase == phases.Reissued || s.r.phase == phases.Undoing {
		return s.fullView(waves)
	}
	return s.ringView(waves)
}

// ringView reads everything except View.Clients, which needs all valid certificates of both CAs. No gate of a claim
// uses it.
func (s *viewLoader) ringView(waves Waves) (View, error) {
	v := View{Phase: s.r.phase, Kind: s.r.kind, Paused: s.r.paused, Canary: s.r.canary, Idle: s.r.isIdle(),
		Automatic: s.r.isAutomatic(), Emergency: s.r.emergency, Relaxed: s.r.relaxed}
	z, err := freeze.At(s.ctx, s.q, s.r.cluster, s.now)
	if err != nil {
		return v, err
	}
	if z != nil {
		v.Frozen, v.FreezeRemedy = z.Describe(), z.Remedy()
	}

	if s.r.kind == Takeover { // its retire withdraws no CA, so the permission to secure is enough
		if v.IsRetireConfirmed, err = nodetarget.EndsAdoption(s.ctx, s.q, s.r.cluster); err != nil {
			return v, fmt.Errorf("read the migration of %s: %w", s.r.cluster, err)
		}
	}

	if v.Members, v.Doubts, err = s.loadMembers(); err != nil {
		return v, err
	}

	if s.topology, err = ring.TopologyOf(s.ctx, s.q, s.r.cluster, s.now); err != nil {
		return v, err
	}

	// An emergency goes by rack whatever the keyspaces are.
	if v.Wide = 1; s.topology.HasThreeRacks(storeupdate.Placed(s.statuses)) {
		v.Wide = ring.WidthOf(len(s.statuses))
	}
	if v.Signer, err = s.signerProblem(); err != nil {
		return v, err
	}
	if v.Expired, err = s.oldRootExpired(); err != nil {
		return v, err
	}
	bundles, err := bundle.OfCluster(s.ctx, s.q, s.r.cluster)
	if err != nil {
		return v, err
	}
	if v.Seen, err = s.seenClients(v.Members, bundles); err != nil {
		return v, err
	}
	named, err := exceptionsOf(s.ctx, s.q, s.r.name)
	if err != nil {
		return v, err
	}
	if s.r.kind != Peer {
		if v.Bundles, err = s.breakingBundles(bundles, named); err != nil {
			return v, err
		}
		v.WorkingBundles = countWorking(bundles)
	}
	v.LinksAccepted, v.ByRestart = named[exceptLinks], named[ExceptClosing]
	v.Waived = slices.DeleteFunc(slices.Clone(waivers), func(waiver string) bool { return !named[waiver] })
	for i := range v.Members {
		if m := &v.Members[i]; s.r.kind == Takeover && m.Node != "" && named[keepLeafException(*m)] {
			m.Stores = markKeepOurs(m.Stores)
		}
	}
	if v.Rollout, err = s.loadRollout(waves); err != nil {
		return v, err
	}

	hasRetired := s.r.phase == phases.Retire && waves != nil && v.Rollout.State == rolloutDone
	if s.r.phase == phases.Reissued || hasRetired && (v.Emergency || v.Automatic) {
		err = s.addStages(&v)
	}
	return v, err
}

func (s *viewLoader) loadRollout(waves Waves) (Rollout, error) {
	switch {
	case s.r.isIdle():
		return Rollout{State: rolloutDone}, nil
	case s.r.rollout == noRollout:
		return Rollout{State: rolloutDone}, nil
	case s.r.rollout == "" || waves == nil:
		return Rollout{}, nil
	}
	return waves.Status(s.ctx, s.q, s.r.rollout, s.now)
}

// loadMembers returns the ring's members with their stores.
func (s *viewLoader) loadMembers() ([]Member, []ring.Doubt, error) {
	ring, err := ring.Of(s.ctx, s.q, s.r.cluster)
	if err != nil {
		return nil, nil, err
	}
	asides, err := s.r.effectiveAsides(s.ctx, s.q)
	if err != nil {
		return nil, nil, err
	}
	asides = append(asides, s.unstoredAsides...)
	stores, err := s.loadStores()
	if err != nil {
		return nil, nil, err
	}
	links, err := s.loadLinks()
	if err != nil {
		return nil, nil, err
	}
	out := slices.Grow([]Member(nil), len(ring.Members))
	for _, m := range ring.Members {
		x := Member{Name: m.Address, Address: m.Address, Node: m.Node, HostID: m.HostID, Incarnation: m.Incarnation, Active: m.Active, Up: m.Up,
			State: m.State, Version: m.Version,
			Datacenter: m.Datacenter, Rack: m.Rack, Stores: stores[m.Node]}
		if m.Node != "" {
			x.Name = shortName(m.Node)
		}
		if n := storeupdate.StatusOf(s.statuses, m.Node); n != nil {
			x.Unprovable, x.Plaintext = whyUnprovable(n.Internode), s.r.kind == Takeover && isPlaintext(n)
			x.Liveness = nodehealth.Facts{State: n.Agent, Agent: nodehealth.Agent{Connected: n.Connected}, Running: n.Running,
				PortsKnown: n.Internode != nil}.Liveness()
		}
		x.setOldLinks(links, s.now)
		for _, a := range asides {
			if a.HostID == m.HostID && a.Incarnation == m.Incarnation {
				x.Aside = a.Reason
			}
		}
		out = append(out, x)
	}
	if err := s.excludeRevoked(out); err != nil {
		return nil, nil, err
	}
	outside := s.membersOutsideGossip(out, ring.Coordinators, asides, stores, links)
	return append(out, outside...), ring.Doubts, nil
}

func (s *viewLoader) loadStores() (map[string][]Store, error) {
	if s.stored != nil {
		return s.stored, nil
	}
	statuses, err := storeupdate.NodeStatuses(s.ctx, s.q, s.r.cluster, s.now)
	if err != nil {
		return nil, err
	}
	s.statuses = statuses
	all, err := storeupdate.ProvenIn(s.ctx, s.q, s.r.cluster)
	if err != nil {
		return nil, err
	}
	if err := s.loadIssuers(all); err != nil {
		return nil, err
	}
	missed, err := s.r.missedEarlier(s.ctx, s.q)
	if err != nil {
		return nil, err
	}
	out := map[string][]Store{}
	var back [][]byte // anchors of the previous leaves
	proven := map[string]storeupdate.Proven{}
	var gone [][]byte // anchors that were withdrawn
	if s.r.phase == phases.Retire || s.r.phase == phases.Withdrawing || s.r.phase.Ended() {
		if gone, err = trust.WithdrawnAnchors(s.ctx, s.q, s.r.trust); err != nil {
			return nil, err
		}
	}
	for _, n := range statuses {
		for _, st := range n.Stores {
			if !s.r.covers(st.Store) {
				continue
			}
			x := Store{Name: st.Store, Signer: st.Authority, Move: st.Move,
				Behind: !s.r.isIdle() && (st.Installed < st.Generation || st.Installed < s.r.generation), Moving: st.Unproved ||
					n.Claim != nil && n.Claim.Store == st.Store}
			p := all[resource.Store(n.Node, st.Store)]
			if x.Leaf, err = s.sideOfLeaf(p.Leaf); err != nil {
				return nil, err
			}
			if x.Owed, err = s.owedMove(missed, p); err != nil {
				return nil, err
			}
			x.Ports, x.Lacks = s.portTrust(p)
			x.Files = s.sideOfFiles(p)
			if (s.r.phase.Ended() || !x.Behind) && slices.ContainsFunc(gone, p.Holds) { // a store that is behind gets its request from its wave
				done, err := trust.HasShrunk(s.ctx, s.q, n.Node, st.Store, s.r.generation)
				if err != nil {
					return nil, err
				}
				x.Stale = !done
			}
			if s.r.kind == Takeover {
				needsAnchor := !servesOnlyClients(p)
				s.setRestoreFields(&x, st, p, needsAnchor)
				if needsAnchor {
					proven[resource.Store(n.Node, st.Store)] = p
					back = withPreviousAnchor(back, p.Kept)
				}
			}
			out[n.Node] = append(out[n.Node], x)
		}
	}
	for node, list := range out {
		for i := range list {
			if p, ok := proven[resource.Store(node, list[i].Name)]; ok {
				list[i].LacksBefore = lacksAnchor(p, back)
			}
		}
	}
	s.stored = out
	return out, nil
}

// loadIssuers fills s.issuers with the issuer of each proved leaf.
func (s *viewLoader) loadIssuers(all map[string]storeupdate.Proven) (err error) {
	var leaves [][]byte
	for _, p := range all {
		if len(p.Leaf) > 0 {
			leaves = append(leaves, p.Leaf)
		}
	}
	if s.issuers, err = lookup.IssuersOf(s.ctx, s.q, leaves); err != nil {
		return err
	}

	// Where another CA signs the leaf, the store's issuer is that of the agent's client certificate, which the rotation replaces.
	choice, err := orders.ReadChoice(s.ctx, s.q, s.r.cluster)
	for _, p := range all {
		if choice.Revision > 0 && len(p.Leaf) > 0 && p.Issuer != "" {
			s.issuers[string(p.Leaf)] = p.Issuer
		}
	}
	return err
}

// sideOfFiles returns whether the old or the new CA signed the leaf in a store's files.
func (s *viewLoader) sideOfFiles(p storeupdate.Proven) phases.Side {
	switch signer := p.Authority; {
	case s.r.kind == Peer && p.Generation > 0:
		return s.r.sideOfPeer(p.Issuer)
	case s.r.before == s.r.after && s.r.kind != Takeover:
		return phases.Unknown
	case signer == s.r.after:
		return phases.After
	case signer == s.r.before:
		return phases.Before
	}
	return phases.Unknown
}

// portTrust returns, for each port, whether a neighbour verified that it trusts the new CA. lacks is true if the truststore
// lacks the new anchors.
func (s *viewLoader) portTrust(p storeupdate.Proven) (out []Port, lacks bool) {
	for _, g := range p.MissingTrustProofs(s.r.after, s.r.sumsAfter) {
		lacks = lacks || g.Code == "anchor-missing"
	}
	for _, x := range p.Ports {
		_, accepted := x.Accepted[s.r.newSigner()]
		q := Port{Name: portName(x), Trusts: accepted, CQL: x.Kind == agentv1.PortKind_PORT_KIND_CQL}
		switch {
		case x.Asks:
		case x.Kind == agentv1.PortKind_PORT_KIND_CQL:
			q.Exempt = "asks clients for no certificate (require_client_auth: false): it trusts no CA, so there is nothing to prove"
		case s.trustsByReload() && (!x.Marker || lacks): // Served is true only if a move with this truststore was reloaded and proved
			q.ByReload, q.Trusts = true, x.Served && !lacks
		default: // the node needs the trust when it connects to its peers
			q.Marker, q.Trusts = true, x.Served && x.Marker && !lacks
		}
		out = append(out, q)
	}
	return out, lacks
}

func portName(p storeupdate.PortProven) string {
	kind := "CQL"
	if p.Kind == agentv1.PortKind_PORT_KIND_INTERNODE {
		kind = "internode"
	}
	return fmt.Sprintf("%s %s:%d", kind, p.Address, p.Port)
}

// sideOfLeaf returns whether the old or the new CA signed a proved leaf.
func (s *viewLoader) sideOfLeaf(leaf []byte) (phases.Side, error) {
	if len(leaf) == 0 {
		return phases.Unknown, nil
	}
	issuer, ok := s.issuers[string(leaf)]
	if !ok {
		var err error
		if issuer, err = lookup.IssuerOf(s.ctx, s.q, leaf); err != nil {
			return phases.Unknown, err
		}
		s.issuers[string(leaf)] = issuer
	}
	signer := resource.Parent(issuer)
	switch {
	case s.r.kind == Peer:
		return s.r.sideOfPeer(issuer), nil
	case issuer == "" && s.r.kind == Takeover:
		return phases.Before, nil
	case issuer != "" && s.r.before == s.r.after && signer == s.r.after:
		return s.sideOfIssuer(issuer)
	case signer == s.r.after:
		return phases.After, nil
	case signer == s.r.before:
		return phases.Before, nil
	}
	return phases.Neither, nil
}

// sideOfIssuer is sideOfLeaf for a rotation within one authority. Only the issuer that now signs for its region counts as new.
func (s *viewLoader) sideOfIssuer(issuer string) (phases.Side, error) {
	if s.r.kind == Takeover {
		return phases.After, nil
	}
	ca, err := authority.InState(s.ctx, s.q, s.r.after)
	if err != nil {
		return phases.Unknown, err
	}
	for _, i := range ca.Issuers {
		if i.Name != issuer {
			continue
		}
		if best := ca.Signing(i.Region, s.now); best != nil && best.Name == i.Name || i.Kind == authority.Peer {
			return phases.After, nil
		}
	}
	return phases.Before, nil
}

// signerProblem explains why the CA for new leaves cannot sign. It returns "" if it can.
func (s *viewLoader) signerProblem() (string, error) {
	name := s.r.after
	if s.r.phase.Undo() {
		name = s.r.before
	}
	ca, err := authority.InState(s.ctx, s.q, name)
	if err != nil {
		return "", err
	}
	switch {
	case ca.State != authority.Active:
		return fmt.Sprintf("%s is %s", shortName(name), ca.State), nil
	case ca.Signing("", s.now) == nil:
		return fmt.Sprintf("%s has no active issuer that is valid for another day", shortName(name)), nil
	case len(ca.Roots(s.now)) == 0:
		return fmt.Sprintf("the root of %s has expired", shortName(name)), nil
	case s.r.kind == Peer && s.r.phase.Undo():
		return s.peerSignerProblem(s.r.sumsBefore)
	case s.r.kind == Peer:
		return s.peerSignerProblem(s.r.sumsAfter)
	}
	return "", nil
}

// maxClients limits the number of clients that a view lists. The exception exceptMore covers the rest.
var maxClients = 1000

const exceptMore = "more"

// breakingClients returns the subjects with a valid certificate from the outgoing CA and none from the other one. In a
// rollback, the new CA is the outgoing one.
func (s *viewLoader) breakingClients() ([]Client, error) {
	outgoing, stays, which, other := s.r.before, s.r.after, "the CA before", "the new one"
	if s.r.phase.Undo() {
		outgoing, stays, which, other = stays, outgoing, "the new CA", "the CA before"
	}
	if outgoing == stays {
		return nil, nil
	}
	named, err := exceptionsOf(s.ctx, s.q, s.r.name)
	if err != nil {
		return nil, err
	}
	have := map[string]bool{}
	if _, err := s.validCertificates(stays, func(l lookup.Living) { have[l.Subject] = true }); err != nil {
		return nil, err
	}
	ofBundles, err := s.bundleCertificates()
	if err != nil {
		return nil, err
	}
	logins, err := fleetdb.UnaffectedLogins(s.ctx, s.q, s.r.cluster, outgoing)
	if err != nil {
		return nil, err
	}

	var out []Client
	more, err := s.validCertificates(outgoing, func(l lookup.Living) {
		if own := l.Internal && logins[ledger.CommonNameOf(l.Subject)]; !own && !have[l.Subject] && !ofBundles(l) {
			id := fmt.Sprintf("%.16x", l.SHA256)
			out = append(out, Client{Name: id, Until: l.NotAfter, Named: named[id], host: servedHost(l),
				cause: cause.Cause{Code: cause.ClientOfOutgoingCA, Client: l.Subject, Time: l.NotAfter},
				Detail: fmt.Sprintf("%s uses a certificate of %s until %s, and has none of %s", l.Subject, which,
					l.NotAfter.Format(time.DateOnly), other)})
		}
	})
	if more {
		out = append(out, Client{Name: exceptMore, Named: named[exceptMore],
			cause:  cause.Cause{Code: cause.ClientsUnchecked, Count: maxClients},
			Detail: fmt.Sprintf("more than %d certificates of %s live: the rest was not looked at", maxClients, which)})
	}
	return out, err
}

// validCertificates visits the valid application certificates of an authority. more is true if there were too many to visit.
func (s *viewLoader) validCertificates(name string, each func(lookup.Living)) (more bool, err error) {
	ca, err := authority.InState(s.ctx, s.q, name)
	if err != nil {
		return false, err
	}
	for _, i := range ca.Issuers {
		list, err := lookup.LivingOf(s.ctx, s.q, i.Name, s.r.cluster, s.now, maxClients+1)
		if err != nil {
			return false, err
		}
		more = more || len(list) > maxClients
		for _, l := range list[:min(len(list), maxClients)] {
			each(l)
		}
	}
	return more, nil
}

// fingerprints returns the SHA-256 of each certificate.
func fingerprints(ders [][]byte) (out [][]byte) {
	for _, d := range ders {
		s := sha256.Sum256(d)
		out = append(out, s[:])
	}
	return out
}

func containsSum(all [][]byte, one []byte) bool {
	for _, x := range all {
		if bytes.Equal(x, one) {
			return true
		}
	}
	return false
}
