// Package join obtains the agent's identity: the first with a token or a proof of possession, later ones by renewal.
//
// It refuses a controller that does not present the pinned root of the system CA. It also refuses a certificate that is
// for another key or does not chain to the bundle sent with it. A retry after a lost answer uses the same key, so the
// same token yields the same identity.
package join

import (
	"bytes"
	"context"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"os"
	"time"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"

	"github.com/cassandra-security-manager/csm/agent/connection"
	"github.com/cassandra-security-manager/csm/agent/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/text/textfile"
)

// maxEvidence bounds the token file, in bytes.
const maxEvidence = 16 << 10

// joinFor limits the request to one controller, which queues agents when thousands join at once.
const joinFor = 70 * time.Second

// Options of joining.
type Options struct {
	Controllers []string
	Pin         string
	Cluster     string
	Method      string
	// EvidenceFile holds the token.
	EvidenceFile string
	// Cassandra gives the certificate and key that Cassandra uses today, for possession.
	Cassandra func() (*tls.Certificate, error)
	// Request holds the names that the agent requests when it joins by possession or as a pod.
	Request  Request
	Agent    *agentv1.AgentFacts
	Instance *agentv1.InstanceFacts
	Now      func() time.Time
	// Dialer may be nil.
	Dialer connection.Dialer
	// Jitter draws from [0, 1), for the renewal time.
	Jitter func() float64
}

// Join tries each controller until one answers, and saves the identity. It stops at a refusal, because every controller
// would refuse.
func Join(ctx context.Context, f *state.Folder, o Options) (*state.Identity, error) {
	evidence, inUse, err := evidenceOf(o)
	if err != nil {
		return nil, err
	}
	defer clear(evidence)
	conf, err := connection.PinnedTLS(o.Pin, o.Now, f.PodPins()...)
	if err != nil {
		return nil, err
	}
	key, err := f.NextKey()
	if err != nil {
		return nil, err
	}
	csr, err := certificate.NewRequest(key, certificate.Names{})
	if err != nil {
		return nil, err
	}
	req := &agentv1.JoinRequest{Method: o.Method, Evidence: evidence, Csr: csr, Cluster: o.Cluster, Agent: o.Agent, Instance: o.Instance,
		Node: o.Request.Node}
	if inUse != nil || o.Method == Kubernetes {
		req.Names = &agentv1.Names{Dns: o.Request.Names.DNS, Ips: o.Request.Names.IPStrings()}
	}
	err = fault.New(fault.Invalid, "no-controllers", "no controller is configured").Do("name them in agent.yaml")
	for _, a := range o.Controllers {
		var r *agentv1.JoinResponse
		if r, err = ask(ctx, a, conf, o.Dialer, req, inUse); err == nil {
			return keep(f, key, r, o)
		}
		if err = connection.NameProxy(a, err); final(err) || fault.HasReason(err, "approval-pending") {
			return nil, err
		}
	}
	return nil, err
}

// final reports whether every other controller would return the same error.
func final(err error) bool {
	for _, c := range []fault.Code{fault.Invalid, fault.Refused, fault.NotFound, fault.Conflict, fault.Unauthenticated} {
		if fault.Is(err, c) && !fault.HasReason(err, "pin-mismatch") {
			return true
		}
	}
	return false
}

// evidenceOf returns the token, or the certificate whose key is to be proved.
func evidenceOf(o Options) (token []byte, inUse *tls.Certificate, err error) {
	switch o.Method {
	case "token", Kubernetes:
		token, err = readEvidence(o)
		return token, nil, err
	case "possession":
		inUse, err = o.Cassandra()
		return nil, inUse, err
	}
	return nil, nil, fault.New(fault.Invalid, "unknown-method", "joining by %q is not known", o.Method).
		Do("set join.method in agent.yaml to token, possession or kubernetes")
}

func readEvidence(o Options) ([]byte, error) {
	missing := func(err error) error {
		return fault.Wrap(err, fault.Invalid, "no-token", "the join token cannot be read").
			Do("save the token from `csm cluster join-command` at the path of join.file in agent.yaml, readable only by the agent")
	}
	fi, err := os.Stat(o.EvidenceFile)
	if err != nil {
		return nil, missing(err)
	}
	if fi.Size() > maxEvidence {
		return nil, fault.New(fault.Invalid, "no-token", "%s is larger than a token can be", o.EvidenceFile).
			Do("name a file that contains only the token")
	}
	b, err := os.ReadFile(o.EvidenceFile)
	if err != nil {
		return nil, missing(err)
	}
	defer clear(b)

	text, err := textfile.Decode(o.EvidenceFile, b)
	if err != nil {
		return nil, err
	}
	t := bytes.TrimSpace(text)
	if len(t) == 0 {
		return nil, fault.New(fault.Invalid, "no-token", "%s is empty", o.EvidenceFile).Do("put the token in it")
	}
	return t, nil
}

func ask(ctx context.Context, address string, conf *tls.Config, through connection.Dialer, req *agentv1.JoinRequest,
	inUse *tls.Certificate) (*agentv1.JoinResponse, error) {
	// gRPC reports a failed handshake only as text, so keep the original error.
	var refused error
	c := conf.Clone()
	c.VerifyConnection = func(cs tls.ConnectionState) error {
		refused = conf.VerifyConnection(cs)
		return refused
	}
	b := &bound{TransportCredentials: credentials.NewTLS(c)}
	conn, err := connection.Dial(address, b, through)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(ctx, joinFor)
	defer cancel()
	if inUse != nil {
		if err := prove(ctx, b, conn, req, inUse); err != nil {
			if refused != nil {
				return nil, refused
			}
			return nil, err
		}
	}
	r, err := agentv1.NewAgentServiceClient(conn).Join(ctx, req)
	if err != nil && refused != nil {
		return nil, refused
	}
	if err != nil {
		if _, ok := status.FromError(err); ok {
			return nil, fault.FromGRPC(err)
		}
		return nil, fault.From(err)
	}
	return r, nil
}

func keep(f *state.Folder, key crypto.Signer, r *agentv1.JoinResponse, o Options) (*state.Identity, error) {
	id := &state.Identity{Node: r.Node, UID: r.Uid, Incarnation: r.Incarnation, TrustDomain: r.TrustDomain, Key: key}
	if err := accept(id, r.Chain, r.Bundle, o.Now(), o.Jitter()); err != nil {
		return nil, err
	}
	if _, err := connection.PinnedRoot(id.Bundle, append(f.PodPins(), o.Pin)); err != nil {
		return nil, err
	}
	return id, f.SaveIdentity(id)
}

// accept checks an answer against the key and the identity that it must be for, and fills in chain, bundle and renewal time.
func accept(id *state.Identity, chain, bundle [][]byte, now time.Time, jitter float64) error {
	bad := func(err error, what string) error {
		return fault.Wrap(err, fault.Internal, "bad-identity", "the identity that the controller sent cannot be used: %s", what).
			Do("compare the versions of agent and controller")
	}
	var err error
	if id.Chain, err = certificate.ParseChain(chain); err != nil {
		return bad(err, "its chain")
	}
	if len(bundle) == 0 {
		return fault.New(fault.Internal, "bad-identity", "the controller sent no system bundle")
	}
	if id.Bundle, err = certificate.ParseAll(bundle); err != nil {
		return bad(err, "its bundle")
	}
	leaf := id.Chain[0]
	if !certificate.SameKey(leaf.PublicKey, id.Key.Public()) {
		return fault.New(fault.Internal, "bad-identity", "the certificate that the controller sent is for another key")
	}
	v := identity.Verifier{Roots: func() []*x509.Certificate { return id.Bundle }, TrustDomain: id.TrustDomain,
		Kinds: []identity.Kind{identity.Agent}, Now: func() time.Time { return now }}
	who, err := v.Verify(id.Chain)
	if err != nil {
		return bad(err, "its certificate")
	}
	if uid, inc, err := who.AgentParts(); err != nil || uid != id.UID || inc != id.Incarnation {
		return fault.New(fault.Internal, "bad-identity", "the certificate that the controller sent is for %s, not for %s/%d",
			who, id.UID, id.Incarnation)
	}
	id.RenewAt = RenewAt(leaf.NotBefore, leaf.NotAfter, jitter)
	return nil
}

// RenewAt picks a renewal time at 60 to 70% of the lifetime, so that agents that joined together do not renew together.
// Call it once per certificate.
func RenewAt(notBefore, notAfter time.Time, jitter float64) time.Time {
	life := notAfter.Sub(notBefore)
	return notBefore.Add(time.Duration(float64(life) * (0.60 + 0.10*jitter)))
}

// Caller runs a call on a connection to a controller. *connection.Client and connection.Apart implement it.
type Caller interface {
	Call(ctx context.Context, call func(context.Context, agentv1.AgentServiceClient) error) error
}

// Renew replaces the identity by one for a new key.
func Renew(ctx context.Context, f *state.Folder, c Caller, now time.Time, jitter float64) (*state.Identity, error) {
	old := f.Identity()
	key, err := f.NextKey()
	if err != nil {
		return nil, err
	}
	csr, err := certificate.NewRequest(key, certificate.Names{})
	if err != nil {
		return nil, err
	}
	var r *agentv1.RenewIdentityResponse
	if err := c.Call(ctx, func(ctx context.Context, s agentv1.AgentServiceClient) (err error) {
		r, err = s.RenewIdentity(ctx, &agentv1.RenewIdentityRequest{Csr: csr})
		return err
	}); err != nil {
		return nil, err
	}
	id := &state.Identity{Node: old.Node, UID: old.UID, Incarnation: old.Incarnation, TrustDomain: old.TrustDomain, Key: key}
	if err := accept(id, r.Chain, r.Bundle, now, jitter); err != nil {
		return nil, err
	}
	return id, f.SaveIdentity(id)
}
