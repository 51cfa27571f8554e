package node

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// offers caches certificates of other authorities, which this node presents when it probes neighbours. The keys exist
// only in memory, and the certificates are valid for minutes.
type offers map[string]*tls.Certificate // by authority

// offerLeft is the minimum remaining lifetime of a cached certificate.
const offerLeft = 2 * time.Minute

func (o offers) get(authority string, now time.Time) *tls.Certificate {
	for a, c := range o {
		if now.Add(offerLeft).After(c.Leaf.NotAfter) {
			delete(o, a)
		}
	}
	return o[authority]
}

// offered returns the certificate to present for a task: the node's own, or one from the task's authority.
func (pr *prober) offered(ctx context.Context, inst *cassandra.Instance, t *agentv1.ProofTask) (*tls.Certificate, error) {
	if t.Authority == "" {
		own, err := pr.ownCertificate(inst, t.GetPort().GetKind())
		if err != nil || own.Leaf == nil || pr.now().Before(own.Leaf.NotAfter) {
			return own, err
		}
		// A port that checks clients refuses an expired certificate, so no node of an expired ring could prove another.
		if substitute, err := pr.askOffer(ctx, t); !fault.HasReason(err, "no-task") {
			return substitute, err
		}
		return own, nil // these controllers issue none, and the port may not check clients
	}
	signer := t.Authority
	if inst != nil && inst.PeerTrust() != nodeconfig.NoPeerCA { // each port then has its own CA
		signer += " " + t.GetPort().GetKind().String()
	}
	if c := pr.offers.get(signer, pr.now()); c != nil {
		return c, nil
	}
	c, err := pr.askOffer(ctx, t)
	if err != nil {
		return nil, err
	}
	pr.offers[signer] = c
	return c, nil
}

// askOffer generates a key and requests a certificate for the task.
func (pr *prober) askOffer(ctx context.Context, t *agentv1.ProofTask) (*tls.Certificate, error) {
	key, err := algorithm.Generate(algorithm.Default, rand.Reader)
	if err != nil {
		return nil, err
	}
	csr, err := certificate.NewRequest(key, certificate.Names{})
	if err != nil {
		return nil, err
	}
	var r *agentv1.IssueProbeResponse
	if err := pr.call(ctx, pr.o.ClaimFor, func(ctx context.Context, c agentv1.AgentServiceClient) (err error) {
		r, err = c.IssueProbe(ctx, &agentv1.IssueProbeRequest{Task: t.Task, Csr: csr})
		return err
	}); err != nil {
		return nil, err
	}
	chain, err := certificate.ParseChain(r.GetChain())
	if err != nil {
		return nil, err
	}
	return offerOf(key, chain, pr.now())
}

// offerOf combines key and chain. It rejects a certificate that a neighbour would refuse, because each refusal logs an
// ERROR there.
func offerOf(key crypto.Signer, chain []*x509.Certificate, now time.Time) (*tls.Certificate, error) {
	leaf := chain[0]
	switch {
	case !certificate.SameKey(key.Public(), leaf.PublicKey):
		return nil, fault.New(fault.Refused, "bad-offer", "the offered certificate belongs to another key than the requested one")
	case !usable(leaf) || leaf.IsCA || now.Before(leaf.NotBefore) || now.After(leaf.NotAfter):
		return nil, fault.New(fault.Refused, "bad-offer", "the certificate to offer is not for a client now")
	}
	c := &tls.Certificate{PrivateKey: key, Leaf: leaf}
	for _, x := range chain {
		c.Certificate = append(c.Certificate, x.Raw)
	}
	return c, nil
}
