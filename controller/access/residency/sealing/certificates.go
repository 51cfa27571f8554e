package sealing

import (
	"context"
	"encoding/hex"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Reader opens what a Log has sealed. Outside the tenant's regions it fails with keyring.ReasonElsewhere.
type Reader struct {
	Store   *state.Store
	Keyring *keyring.Keyring
}

var _ ledger.Unsealer = Reader{}

// certificateAAD binds a body to its row.
func certificateAAD(sha256 []byte) string { return "csm certificate v1 " + hex.EncodeToString(sha256) }

// ofApplication is false for the certificates that Apply, agents and cold starts need on every controller.
func ofApplication(c *clusterv1.RecordCertificate) bool { return c.Tenant != "" && c.Node == "" }

// sealCertificate returns a copy of a bound tenant's record in which no field holds an application's name.
func (l *Log) sealCertificate(ctx context.Context, c *clusterv1.RecordCertificate) (*clusterv1.RecordCertificate, error) {
	if !ofApplication(c) {
		return c, nil
	}
	key, err := l.ensureBlindingKey(ctx, c.Tenant)
	if err != nil {
		return nil, err
	}
	body, err := proto.Marshal(&clusterv1.RecordCertificate{Der: c.Der, Subject: c.Subject, Names: c.Names})
	if err != nil {
		return nil, err
	}
	s := &clusterv1.SealedCertificate{Sha256: ledger.Fingerprint(c)}
	if s.Body, err = l.Keyring.SealFor(ctx, resource.Tenant(c.Tenant), certificateAAD(s.Sha256), keyring.NewSecret(body)); err != nil {
		return nil, err
	}
	payload := events.Event{}.With("subject", c.Subject).With("names", ledger.AlternativeNames(c))
	if s.Audit, err = l.sealPayload(ctx, c.Tenant, payload.Bounded()); err != nil {
		return nil, err
	}
	for _, name := range c.Names {
		if name.Kind == "cn" {
			s.CommonName = key.commonName(name.Value)
		}
	}
	out := proto.CloneOf(c)
	out.Der, out.Subject, out.Names, out.Scope, out.Sealed = nil, "", nil, key.scope(c.Tenant, c.Scope), s
	return out, nil
}

// OpenCertificate implements ledger.Unsealer.
func (r Reader) OpenCertificate(ctx context.Context, sha256, body []byte) (*clusterv1.RecordCertificate, error) {
	plain, err := r.Keyring.Open(ctx, certificateAAD(sha256), body)
	if err != nil {
		return nil, err
	}
	c := &clusterv1.RecordCertificate{}
	return c, proto.Unmarshal(plain.Reveal(), c)
}

// Guard is the ledger.Guard that keeps a bound tenant's names out of the state. It refuses the record of a controller
// that had not yet applied the binding.
func Guard(a *state.Apply, c *clusterv1.RecordCertificate) error {
	if c.Sealed != nil || !ofApplication(c) {
		return nil
	}
	regions, err := state.Recall(a, "regions "+c.Tenant, func() ([]string, error) {
		return keyring.RegionsOf(a.Context(), a.Querier(), c.Tenant)
	})
	if err != nil || len(regions) == 0 {
		return err
	}
	return fault.New(fault.Unavailable, "binding-changed", "tenant %s was bound to regions meanwhile; nothing was issued", c.Tenant).
		Do("ask again")
}

// Holders returns the controllers that can open a bound tenant's keys.
func (r Reader) Holders(ctx context.Context, tenant string) ([]string, error) {
	return state.Read(ctx, r.Store, func(ctx context.Context, q state.Querier) ([]string, error) {
		b, err := keyring.BindingOf(ctx, q, tenant)
		if b == nil {
			return nil, err
		}
		return b.Holders, err
	})
}
