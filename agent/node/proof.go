package node

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"net/netip"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/probe"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// neighbour returns a function that asks the controllers to have another node probe this one, and waits for the result.
// If the prober is silent or inconclusive, it asks for another until the context ends. It returns no proofs and no
// error if there is no other node.
func (mv *mover) neighbour(claim, store string) install.Neighbour {
	return func(ctx context.Context, leaf [32]byte, ports []cassandra.Port) ([]*agentv1.Proof, error) {
		var seen error
		for {
			proofs, err := mv.askOnce(ctx, claim, store, leaf, ports)
			if err == nil {
				return proofs, nil
			}
			if !fault.HasReason(err, "proof-unknown") || ctx.Err() != nil {
				if seen != nil && ctx.Err() != nil {
					err = seen
				}
				return nil, err
			}
			seen = err
			mv.log.Warn("a neighbour failed to verify this node; asking another one", "store", store, "error", err)
			select {
			case <-ctx.Done():
				return nil, seen
			case <-mv.o.Clock.After(time.Second):
			}
		}
	}
}

func (mv *mover) askOnce(ctx context.Context, claim, store string, leaf [32]byte, ports []cassandra.Port) ([]*agentv1.Proof, error) {
	req := &agentv1.RequestProofsRequest{Claim: claim, Store: store, LeafSha256: leaf[:]}
	for _, p := range ports {
		req.Ports = append(req.Ports, p.Proto())
	}
	var r *agentv1.RequestProofsResponse
	if err := mv.call(ctx, 3*mv.o.ClaimFor, func(ctx context.Context, c agentv1.AgentServiceClient) (err error) {
		r, err = c.RequestProofs(ctx, req)
		return err
	}); err != nil {
		return nil, notAsked(err)
	}
	if len(r.Tasks) == 0 {
		return nil, nil
	}
	mv.log.Info("verification requested", "store", store, "prober", r.Prober, "ports", len(ports))
	defer mv.proofs.forget(r.Tasks)
	late := mv.o.Clock.NewTimer(proofFor)
	defer late.Stop()
	var out []*agentv1.Proof
	for _, task := range r.Tasks {
		select {
		case p := <-mv.proofs.expect(task):
			out = append(out, p)
			if v := p.GetVerdict(); v == agentv1.Verdict_VERDICT_UNKNOWN || v == agentv1.Verdict_VERDICT_DOWN ||
				v == agentv1.Verdict_VERDICT_UNSPECIFIED {
				return nil, fault.New(fault.Unavailable, "proof-unknown", "%s could not check port %d: %s", cmp.Or(p.GetProber(), r.Prober),
					p.GetPort().GetPort(), p.GetDetail())
			}
		case <-late.Chan():
			return nil, fault.New(fault.Unavailable, "proof-unknown", "%s has not answered within %s", r.Prober, proofFor)
		case <-ctx.Done():
			return nil, fault.New(fault.Unavailable, "proof-unknown", "%s has not answered in time", r.Prober)
		}
	}
	return out, nil
}

// notAsked rewords an error to show that the controllers were unavailable, not the neighbours.
func notAsked(err error) error {
	if !fault.Is(err, fault.Unavailable) && !fault.Is(err, fault.Unknown) {
		return err
	}
	return fault.Wrap(err, fault.Unavailable, "proof-not-asked", "failed to ask the controllers for a node that verifies this one").
		Do("bring back a quorum of controllers (`csm status`); the agent then tries again")
}

// prober proves the ports of other nodes. It has its own goroutine, so that two nodes that move at the same time can prove each other.
type prober struct {
	*shared
	tasks  *proofTasks
	offers offers
}

// probeNeighbours probes other nodes on request, one port at a time.
func (pr *prober) probeNeighbours(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case t := <-pr.tasks.queue:
			p := pr.probeNeighbour(ctx, t)
			err := pr.call(ctx, proofFor, func(ctx context.Context, c agentv1.AgentServiceClient) error {
				_, err := c.ReportProof(ctx, &agentv1.ReportProofRequest{Task: t.Task, Proof: p})
				return err
			})
			pr.tasks.done(t.Task)
			pr.noteNeighbour(&agentv1.Port{Kind: t.GetPort().GetKind(), Address: cmp.Or(t.BroadcastAddress, t.GetPort().GetAddress())})
			pr.log.Info("neighbour probed", "node", t.TargetNode, "port", t.GetPort().GetPort(), "verdict",
				p.Verdict.String(), "detail", p.Detail, "error", err)
		}
	}
}

func (pr *prober) probeNeighbour(ctx context.Context, t *agentv1.ProofTask) *agentv1.Proof {
	pr.mu.Lock()
	inst, roots, foreign := pr.lastInst, pr.target.GetAnchors(), livesByAnother(pr.target)
	pr.mu.Unlock()
	p := &agentv1.Proof{Port: t.Port, Time: timestamppb.New(pr.o.Clock.Now()), Verdict: agentv1.Verdict_VERDICT_UNKNOWN}
	if id := pr.folder.Identity(); id != nil {
		p.Prober = id.Node
	}
	if t.Deadline != nil && pr.now().After(t.Deadline.AsTime()) {
		p.Detail = "asked too late"
		return p
	}
	cert, err := pr.offered(ctx, inst, t)
	if err != nil {
		p.Detail = clip.Bytes(err.Error(), 1024)
		return p
	}
	p.Authority = t.Authority
	q := probe.Request{Kind: t.GetPort().GetKind(), Port: uint16(t.GetPort().GetPort()),
		Local: local(inst), Certificate: cert, Now: pr.now}
	copy(q.ExpectLeaf[:], t.LeafSha256)
	q.Roots, _ = certificate.ParseAll(roots)
	if foreign || inst != nil && inst.PeerTrust() != nodeconfig.NoPeerCA { // the ring may use another CA, so trust what this node's Cassandra trusts
		q.Roots = append(q.Roots, install.Trusted(storeFor(inst, t.GetPort().GetKind()))...)
	}
	var externalRoots []*x509.Certificate
	if q.Kind == agentv1.PortKind_PORT_KIND_CQL {
		externalRoots = pr.externalCAFile().Roots()
	}
	q.Roots = append(q.Roots, externalRoots...)
	r := pr.probeAt(ctx, q, addressesOf(t, inst))
	if knowsIssuer := !foreign && len(externalRoots) > 0; !knowsIssuer && isForClientsToJudge(q, r) {
		r.Untrusted = ""
	}
	p.Verdict, p.Detail, p.Took = r.Verdict, clip.Bytes(r.Detail, 1024), durationpb.New(r.Took)
	if r.Served != ([32]byte{}) {
		p.ServedSha256 = r.Served[:]
	}
	r.Tell(p)
	switch {
	case r.Untrusted != "":
		p.Verdict, p.Detail = agentv1.Verdict_VERDICT_UNKNOWN, clip.Bytes("untrusted chain: "+r.Untrusted, 1024)
	case t.Authority != "" && r.Verdict == agentv1.Verdict_VERDICT_ACCEPTED && !r.Asked:
		p.Verdict, p.Detail = agentv1.Verdict_VERDICT_UNKNOWN, "the port asked for no certificate, so it says nothing of whom it trusts"
	}
	return p
}

// isForClientsToJudge reports whether a CQL port serves the expected leaf, and CSM has not issued it. Nodes do not dial that port,
// so none needs to trust the leaf's issuer.
func isForClientsToJudge(q probe.Request, r probe.Result) bool {
	if q.Kind != agentv1.PortKind_PORT_KIND_CQL || len(r.Chain) == 0 {
		return false
	}

	id, err := identity.Parse(cassandra.PeerIdentity(r.Chain[0]))
	isOurs := err == nil && id.Kind == identity.Node
	return r.Served == q.ExpectLeaf && !isOurs
}

// addressesOf returns the addresses of a task's port. The first is the one that Cassandra or a driver dials.
func addressesOf(t *agentv1.ProofTask, inst *cassandra.Instance) []string {
	listen := t.GetPort().GetAddress()
	if t.BroadcastAddress == "" || t.BroadcastAddress == listen {
		return []string{listen}
	}

	isLocalLink := t.SameDatacenter && t.GetPort().GetKind() == agentv1.PortKind_PORT_KIND_INTERNODE
	if isLocalLink && inst.PrefersLocal {
		return []string{listen, t.BroadcastAddress}
	}
	return []string{t.BroadcastAddress, listen}
}

// probeAt returns the result of the first address that serves the expected leaf, or else that of the first address. Any other
// result of a later one proves nothing, because a private address may belong to another host here.
func (pr *prober) probeAt(ctx context.Context, q probe.Request, addresses []string) (first probe.Result) {
	for i, address := range addresses {
		q.Address = address
		r := pr.probeFromAnyAddress(ctx, q)
		if r.Served == q.ExpectLeaf {
			return r
		}
		if i == 0 {
			first = r
		}
	}

	address, _ := netip.ParseAddr(addresses[0])        // a host name is not loopback
	if address.IsLoopback() && !q.Local.IsLoopback() { // such as rpc_address: localhost, where this node has met itself
		return probe.Result{Verdict: agentv1.Verdict_VERDICT_UNKNOWN, Detail: "it listens only on " + addresses[0]}
	}
	return first
}

func (pr *prober) probeFromAnyAddress(ctx context.Context, q probe.Request) probe.Result {
	if address, err := netip.ParseAddr(q.Address); err == nil && address.Is4() != q.Local.Is4() {
		q.Local = netip.Addr{}
	}

	r := pr.o.Probe(ctx, q)
	if r.Verdict == agentv1.Verdict_VERDICT_DOWN && q.Local.IsValid() { // a firewall may reject only this source
		q.Local = netip.Addr{}
		return pr.o.Probe(ctx, q)
	}
	return r
}

// livesByAnother reports whether ring members may serve certificates of another CA. That is so if a store of this node
// holds one, or held one before a take-over that can still be rolled back.
func livesByAnother(t *agentv1.Target) bool {
	return slices.ContainsFunc(t.GetStores(), func(s *agentv1.StoreTarget) bool {
		return s.TrustOnly || len(s.KeptSha256) > 0 && !s.KeptDone
	})
}

// storeFor returns the store that serves a kind of port, or else the first store.
func storeFor(inst *cassandra.Instance, kind agentv1.PortKind) *cassandra.Store {
	best := inst.Stores[0]
	for _, s := range inst.Stores {
		for _, p := range s.Ports {
			if p.Kind == kind {
				best = s
			}
		}
	}
	return best
}

// ownCertificate returns the certificate to present to a neighbour's port. It comes from the store that storeFor picks.
func (sh *shared) ownCertificate(inst *cassandra.Instance, kind agentv1.PortKind) (*tls.Certificate, error) {
	if inst == nil || len(inst.Stores) == 0 {
		return nil, fault.New(fault.Unavailable, "no-store", "this node has no certificate to prove with")
	}
	c, err := install.ClientCertificate(storeFor(inst, kind), sh.now())
	if err != nil {
		return nil, err
	}
	if c.Leaf == nil || usable(c.Leaf) {
		return c, nil
	}
	if kind == agentv1.PortKind_PORT_KIND_CQL && inst.RunningClientAuth() == "false" {
		return &tls.Certificate{}, nil // a port like this node's asks for none
	}
	return nil, fault.New(fault.Unavailable, "no-store", "the certificate of this node is not for clients")
}

// usable reports whether l allows client authentication. Presenting one that does not logs an ERROR on the neighbour.
func usable(l *x509.Certificate) bool {
	if len(l.ExtKeyUsage)+len(l.UnknownExtKeyUsage) == 0 {
		return true
	}
	for _, u := range l.ExtKeyUsage {
		if u == x509.ExtKeyUsageClientAuth || u == x509.ExtKeyUsageAny {
			return true
		}
	}
	return false
}
