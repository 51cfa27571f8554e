package routing

import (
	"context"
	"time"

	"google.golang.org/grpc/status"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/agentapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/bounds"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// signWithin bounds one holder's answer. It leaves time for an election.
const signWithin = 10 * time.Second

// Issuer signs for agents.
type Issuer = agentapi.Issuer

// Issuer returns an Issuer that forwards the signing for a bound tenant's nodes to a holder. So their agents may use
// any controller.
func (r *Router) Issuer(local Issuer) Issuer {
	r.peers.issuer = local
	return nodeIssuer{local, r}
}

type nodeIssuer struct {
	Issuer
	router *Router
}

// Issue forwards the whole request rather than a digest, so a holder signs only a certificate that Apply then records.
func (n nodeIssuer) Issue(ctx context.Context, req issuance.Request) (*issuance.Issued, error) {
	r := n.router
	b, err := r.remoteBinding(ctx, resource.Segment(req.Authority, "tenants"))
	if err != nil {
		return nil, err
	}
	if b == nil {
		return n.Issuer.Issue(ctx, req)
	}
	call := &clusterv1.SignForNodeRequest{RequestId: req.RequestID, Actor: req.Actor, Authority: req.Authority, Region: req.Region,
		Csr: req.CSR, DnsNames: req.Names.DNS, IpAddresses: req.Names.IPStrings(), Uris: req.Names.URIs, Node: req.Node,
		Incarnation: req.Incarnation, Store: req.Store, Claim: req.Claim, Task: req.Task, PeersOf: req.PeersOf, PeerCa: req.PeerCA,
		Applied: r.Store.Applied()}
	if !req.Due.IsZero() {
		call.DueMs = req.Due.UnixMilli()
	}
	for _, holder := range r.holdersToTry(*b) { // the request ID makes a repeat safe
		signed, err := r.signAt(ctx, holder, call)
		if fault.HasReason(err, notServed) || fault.HasReason(err, "sealed") || fault.HasReason(err, "starting") {
			continue
		}
		r.Forwarded.Add(1)
		if err != nil {
			return nil, err
		}
		r.catchUp(ctx, signed.Applied)
		return &issuance.Issued{Name: signed.Name, Chain: signed.Chain, RenewAt: state.Time(signed.RenewMs), Classical: signed.Classical}, nil
	}
	r.Unreached.Add(1)
	return nil, b.Unreachable()
}

func (r *Router) signAt(ctx context.Context, holder string, call *clusterv1.SignForNodeRequest) (*clusterv1.SignForNodeResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, signWithin)
	defer cancel()
	var signed *clusterv1.SignForNodeResponse
	conn, err := r.Quorum.Dial(ctx, holder)
	if err == nil {
		signed, err = clusterv1.NewResidencyServiceClient(conn).SignForNode(ctx, call)
	}
	if err != nil && len(status.Convert(err).Details()) == 0 { // an error from the holder itself has details
		return nil, fault.Wrap(err, fault.Unavailable, notServed, "%s does not answer", holder)
	}
	return signed, fault.FromGRPC(err)
}

// SignForNode issues a node's certificate. Apply refuses it unless the claim or task is open and the names are the node's.
func (s *service) SignForNode(ctx context.Context, call *clusterv1.SignForNodeRequest) (*clusterv1.SignForNodeResponse, error) {
	if err := bounds.Check(call); err != nil {
		return nil, err
	}
	if call.Node == "" || (call.Claim == "") == (call.Task == "") || call.PeersOf != "" && call.PeersOf != resource.Parent(call.Node) {
		return nil, fault.New(fault.Invalid, "bad-request", "a node's request needs its node, and either a claim or a task")
	}
	names, err := certificate.ParseNames(call.DnsNames, call.IpAddresses, call.Uris)
	if err != nil {
		return nil, err
	}
	template := registry.TemplateNode
	if call.Task != "" {
		template = storeupdate.TemplateProbe
	}
	s.router.catchUp(ctx, call.Applied)
	out, err := s.issuer.Issue(ctx, issuance.Request{RequestID: call.RequestId, Actor: call.Actor,
		Tenant: resource.Segment(call.Node, "tenants"), Authority: call.Authority, Region: call.Region, Template: template,
		CSR: call.Csr, Names: names, Node: call.Node, Incarnation: call.Incarnation, Store: call.Store, Claim: call.Claim,
		Task: call.Task, PeersOf: call.PeersOf, PeerCA: call.PeerCa, Due: state.Time(call.DueMs)})
	if err != nil {
		return nil, err
	}
	return &clusterv1.SignForNodeResponse{Name: out.Name, Chain: out.Chain, RenewMs: out.RenewAt.UnixMilli(),
		Classical: out.Classical, Applied: s.router.Store.Applied()}, nil
}
