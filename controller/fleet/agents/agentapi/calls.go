package agentapi

import (
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/peers"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var issuingMoves = []agentv1.MoveKind{agentv1.MoveKind_MOVE_KIND_FIRST, agentv1.MoveKind_MOVE_KIND_RENEW, agentv1.MoveKind_MOVE_KIND_TAKE_OVER}

// ClaimMove proposes a claim. If the wave is busy, the agent's stream later tells it when to retry.
func (s *Server) ClaimMove(ctx context.Context, r *agentv1.ClaimMoveRequest) (*agentv1.ClaimMoveResponse, error) {
	c := callerOf(ctx)
	if r.Incarnation != c.Incarnation {
		return nil, fault.New(fault.Refused, "not-your-node", "the claim is for incarnation %d, the caller is %d",
			r.Incarnation, c.Incarnation)
	}
	anchors, err := peers.AnchorsForClaim(ctx, s.Store, c.Cluster, r, s.Clock.Now())
	if err != nil {
		return nil, err
	}
	if s.AddNames != nil && slices.Contains(issuingMoves, r.Kind) { // first, so that each controller that knows the claim knows the names
		if err := s.AddNames(ctx, c.Node); err != nil {
			s.Logger.Warn("failed to add the reverse names of a node; it is renewed without them", "node", c.Node, "error", err)
		}
	}

	claim, expires, err := s.Fleet.Claim(ctx, c.UID, r)
	if fault.HasReason(err, "wave-busy") {
		s.noteWaveBusy(c.Node, len(r.PlanHash) > 0)
	}
	if err != nil {
		return nil, err
	}
	return &agentv1.ClaimMoveResponse{Claim: claim, Expires: timestamppb.New(expires), PeerAnchors: anchors}, nil
}

// IssueCertificate signs a certificate under the caller's open claim. It carries the names that fleet allows for the
// node. A request for any other name is refused entirely.
func (s *Server) IssueCertificate(ctx context.Context, r *agentv1.IssueCertificateRequest) (*agentv1.IssueCertificateResponse, error) {
	c := callerOf(ctx)
	if r.RequestId == "" {
		return nil, fault.New(fault.Invalid, "no-request-id", "a request for a certificate needs an id")
	}
	o, err := readWithCatchUp(ctx, s, func() (storeupdate.OpenClaim, error) { return s.Fleet.OpenClaim(ctx, r.Claim) })
	if err != nil {
		return nil, err
	}
	if o.Node != c.Node || o.Incarnation != c.Incarnation || o.Store != r.Store {
		return nil, fault.New(fault.Refused, "not-your-claim", "this claim is not that of store %.63q of this node", r.Store)
	}
	csr, err := certificate.ParseTLSRequest(r.Csr)
	if err != nil {
		return nil, err
	}
	names, err := s.certificateNames(o.Node, o.Names, certificate.OfRequest(csr))
	if err != nil {
		return nil, err
	}
	if err := s.checkServed(ctx, o, r.ServedSha256); err != nil {
		return nil, err
	}
	due := o.Due
	if !due.IsZero() {
		emergency, err := s.Emergency(ctx, o.Cluster)
		if err != nil {
			return nil, err
		}
		if emergency { // the installed leaf has not expired, but is as urgent as an expired one
			due = time.Time{}
		}
	}
	departure, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (trust.Departure, error) {
		return trust.DepartureOf(ctx, q, o.Cluster, s.Clock.Now())
	})
	if err != nil {
		return nil, err
	}
	out, err := s.Issuer.Issue(ctx,
		issuance.Request{RequestID: r.RequestId, Due: due, PreferredValidity: departure.Validity(), Actor: c.id.String(), Tenant: resource.Segment(o.Node, "tenants"),
			Authority: o.Authority,
			Region:    o.Region, Template: registry.TemplateNode, CSR: r.Csr, Names: names, Node: o.Node, Incarnation: o.Incarnation,
			Store: o.Store, Claim: o.Claim, PeersOf: peers.SignerOf(o.Node, o.Store)})
	if err != nil {
		return nil, err
	}
	if err := s.serveOrder(ctx, o, r.ServedSha256); err != nil {
		return nil, err
	}
	return &agentv1.IssueCertificateResponse{Chain: out.Chain, RenewAt: timestamppb.New(out.RenewAt), Certificate: out.Name,
		Classical: out.Classical}, nil
}

// certificateNames returns the names for a node's certificate: the node's names and its SPIFFE ID. It refuses a request for any other.
func (s *Server) certificateNames(node string, held nodenames.Names, asked certificate.Names) (certificate.Names, error) {
	names, err := held.Certificate()
	if err != nil {
		return names, err
	}
	names.URIs = []string{identity.NodeID(s.TrustDomain, resource.Segment(node, "tenants"), resource.Segment(node, "clusters"),
		resource.Last(node)).String()}
	if missing := names.Missing(asked); !missing.Empty() {
		return names, fault.New(fault.Refused, "name-not-allowed", "this node has no permission to use the name %.300s", missing).
			Do("an administrator sets its names: `csm node set-names %s/%s`", resource.Segment(node, "clusters"), resource.Last(node))
	}
	return names, nil
}

// RequestProofs assigns proof tasks to a neighbour. The results arrive over Sync.
func (s *Server) RequestProofs(ctx context.Context, r *agentv1.RequestProofsRequest) (*agentv1.RequestProofsResponse, error) {
	tasks, prober, err := s.Fleet.RequestProofs(ctx, callerOf(ctx).Caller, r, s.isPresent)
	if err != nil {
		return nil, err
	}
	return &agentv1.RequestProofsResponse{Tasks: tasks, Prober: prober}, nil
}

// ListLocalPeers returns the addresses of the other nodes in the caller's data centre.
func (s *Server) ListLocalPeers(ctx context.Context, _ *agentv1.ListLocalPeersRequest) (*agentv1.ListLocalPeersResponse, error) {
	local, err := s.Fleet.LocalPeers(ctx, callerOf(ctx).Node)
	if err != nil {
		return nil, err
	}
	return &agentv1.ListLocalPeersResponse{Peers: local}, nil
}

// IssueProbe signs the probe certificate for one of the caller's open tasks.
func (s *Server) IssueProbe(ctx context.Context, r *agentv1.IssueProbeRequest) (*agentv1.IssueProbeResponse, error) {
	c := callerOf(ctx)
	t, err := readWithCatchUp(ctx, s, func() (storeupdate.ProbeTask, error) { return s.Fleet.OpenProbe(ctx, r.Task) })
	if err != nil {
		return nil, err
	}
	if t.Prober != c.Node || t.Incarnation != c.Incarnation {
		return nil, fault.New(fault.Refused, "not-your-task", "this node was not asked for this verification")
	}
	csr, err := certificate.ParseTLSRequest(r.Csr)
	if err != nil {
		return nil, err
	}
	names, err := s.certificateNames(t.Prober, t.Names, certificate.OfRequest(csr))
	if err != nil {
		return nil, err
	}
	probe := issuance.Request{RequestID: t.Task, Actor: c.id.String(), Tenant: resource.Segment(t.Prober, "tenants"), Authority: t.Authority,
		Region: t.Region, Template: storeupdate.TemplateProbe, CSR: r.Csr, Names: names, Node: t.Prober,
		Incarnation: t.Incarnation, Task: t.Task, PeersOf: peers.SignerOf(t.Prober, t.Store)}
	if resource.Segment(t.Authority, "issuers") != "" { // the rotation of a peer CA names its successor
		probe.Authority, probe.PeersOf, probe.PeerCA = resource.Parent(t.Authority), c.Cluster, t.Authority
	}
	out, err := s.Issuer.Issue(ctx, probe)
	if err != nil {
		return nil, err
	}
	return &agentv1.IssueProbeResponse{Chain: out.Chain}, nil
}

// ReportProof records the result of the caller's probe of a neighbour.
func (s *Server) ReportProof(ctx context.Context, r *agentv1.ReportProofRequest) (*agentv1.ReportProofResponse, error) {
	c := callerOf(ctx)
	if err := s.Fleet.RecordProof(ctx, c.UID, c.Incarnation, r.Task, r.Proof); err != nil {
		return nil, err
	}
	return &agentv1.ReportProofResponse{}, nil
}

// ReportMove ends a claim.
func (s *Server) ReportMove(ctx context.Context, r *agentv1.ReportMoveRequest) (*agentv1.ReportMoveResponse, error) {
	c := callerOf(ctx)
	if err := s.Fleet.Complete(ctx, c.UID, c.Incarnation, r); err != nil {
		return nil, err
	}
	return &agentv1.ReportMoveResponse{}, nil
}

// ReportInventory replaces the results of this node's scan.
func (s *Server) ReportInventory(ctx context.Context, r *agentv1.ReportInventoryRequest) (*agentv1.ReportInventoryResponse, error) {
	c := callerOf(ctx)
	seen := make([]ledger.Seen, 0, len(r.Found))
	for _, f := range r.Found {
		seen = append(seen, ledger.Seen{DER: f.Der, Path: f.Path, Entry: f.Entry, Format: f.Format, Owner: f.Owner,
			HasPrivateKey: f.HasPrivateKey, Mode: f.Mode})
	}
	if _, err := ledger.ReportFound(ctx, s.Store, s.Log, c.Node, c.id.String(), seen); err != nil {
		return nil, err
	}
	return &agentv1.ReportInventoryResponse{}, nil
}
