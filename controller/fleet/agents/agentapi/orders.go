package agentapi

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/pki/signer"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// PlaceOrder stores the caller's request for the CA that signs for its CQL port.
func (s *Server) PlaceOrder(ctx context.Context, r *agentv1.PlaceOrderRequest) (*agentv1.PlaceOrderResponse, error) {
	c := callerOf(ctx)
	csr, err := certificate.ParseTLSRequest(r.Csr)
	if err != nil {
		return nil, err
	}

	need, err := s.readNeed(ctx, c.Node, r.Store)
	if err != nil {
		return nil, err
	}
	names, err := need.Names.Certificate()
	if err != nil {
		return nil, err
	}
	subject, err := need.Settings.EncodeSubject(names)
	if err != nil {
		return nil, err
	}
	if !asksExactly(csr, names, subject) {
		return nil, fault.New(fault.Stale, "order-outdated", "the request does not hold exactly the names and the subject of this node").
			Do("wait for the newest target")
	}

	// Apply cannot check the names, so a ticket that this controller does not know passes only as a repeat.
	ticket := r.Ticket
	if ticket != need.Ticket {
		ticket = ""
	}

	key := sha256.Sum256(csr.RawSubjectPublicKeyInfo)
	_, err = registry.Propose(ctx, s.Log, c.Node, fleetdb.AgentActor(c.UID, c.Incarnation), "", &clusterv1.PlaceSignerOrder{Uid: c.UID,
		Incarnation: c.Incarnation, Store: r.Store, Ticket: ticket, Csr: r.Csr, KeySha256: key[:]})
	return &agentv1.PlaceOrderResponse{}, err
}

var oidSubjectAltName = asn1.ObjectIdentifier{2, 5, 29, 17}

// asksExactly reports whether a request holds these names and nothing else. The other CA may copy all of it, so a node must not
// be able to add a subject, an extension or a kind of name. wantSubject is nil if the subject is only the common name.
func asksExactly(csr *x509.CertificateRequest, names certificate.Names, wantSubject []byte) bool {
	if len(csr.Extensions) != 1 || !csr.Extensions[0].Id.Equal(oidSubjectAltName) {
		return false
	}

	var encoded []asn1.RawValue
	if _, err := asn1.Unmarshal(csr.Extensions[0].Value, &encoded); err != nil || len(encoded) != len(names.DNS)+len(names.IPs) {
		return false
	}

	if !certificate.OfRequest(csr).Contains(names) {
		return false
	}
	if wantSubject != nil {
		return bytes.Equal(csr.RawSubject, wantSubject)
	}

	subject := pkix.Name{CommonName: signer.CommonName(names)}
	hasOtherSubject := slices.ContainsFunc(csr.Subject.Names, func(a pkix.AttributeTypeAndValue) bool { return a.Value != subject.CommonName })
	return !hasOtherSubject && csr.Subject.String() == subject.String()
}

func (s *Server) readNeed(ctx context.Context, node, store string) (orders.Need, error) {
	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (orders.Need, error) {
		return orders.ReadNeed(ctx, q, node, store, s.Clock.Now())
	})
}

// checkServed refuses a claim that would install another leaf than the store's CA has signed.
func (s *Server) checkServed(ctx context.Context, o storeupdate.OpenClaim, leaf []byte) error {
	return s.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		return orders.CheckIssue(ctx, q, o.Node, o.Store, leaf, s.Clock.Now())
	})
}

// serveOrder lets a claim install the leaf of another CA. It does nothing if leaf is empty.
func (s *Server) serveOrder(ctx context.Context, o storeupdate.OpenClaim, leaf []byte) error {
	if len(leaf) == 0 {
		return nil
	}
	_, err := registry.Propose(ctx, s.Log, o.Node, fleetdb.AgentActor(o.UID, o.Incarnation), "",
		&clusterv1.ServeSignerOrder{Claim: o.Claim, LeafSha256: leaf})
	return err
}
