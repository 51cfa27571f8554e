// Package sealing keeps the names and the audit payloads of a tenant that is bound to regions out of the raft log. Log
// encrypts them under the tenant's key before a command is proposed, and Reader decrypts them.
//
// Apply never sees the plaintext and never needs a key, so every controller applies the same log to the same state.
package sealing

import (
	"cmp"
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/watched"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// Log is a state.Log that seals what it proposes for bound tenants. It belongs below rest.Log, which adds the reason.
type Log struct {
	// Reader.Keyring must be set before the first proposal. The keyring itself proposes through this Log.
	Reader
	inner state.Log

	// bound has the bound tenants. It saves each proposal a read of the state.
	bound watched.Value[[]string]
}

// NewLog returns a Log that proposes to inner.
func NewLog(store *state.Store, inner state.Log) *Log {
	return &Log{Reader: Reader{Store: store}, inner: inner}
}

func (l *Log) isBound(ctx context.Context, tenant string) (bool, error) {
	if tenant == "" {
		return false, nil
	}

	bound, err := l.bound.Get(l.Store, []string{keyring.BindingsChanged}, func([]string) (tenants []string, _ error) {
		bindings, err := state.Read(ctx, l.Store, keyring.Bindings)
		for _, b := range bindings {
			if len(b.Regions) > 0 {
				tenants = append(tenants, b.Tenant)
			}
		}
		return tenants, err
	})
	return err == nil && slices.Contains(bound, tenant), err
}

// Propose implements state.Log. It leaves the caller's command unchanged.
func (l *Log) Propose(ctx context.Context, p state.Proposal) (state.Result, error) {
	tenant := cmp.Or(p.Tenant, events.TenantOf(p.Resource))
	bound, err := l.isBound(ctx, tenant)
	if bound {
		p, err = l.seal(ctx, tenant, p)
	}
	if err != nil {
		return state.Result{}, err
	}
	return l.inner.Propose(ctx, p)
}

func (l *Log) seal(ctx context.Context, tenant string, p state.Proposal) (_ state.Proposal, err error) {
	switch c := p.Command.(type) {
	case *clusterv1.RecordCertificate:
		p.Command, err = l.sealCertificate(ctx, c)
	case *clusterv1.CreateAcmeOrder:
		p.Command, err = l.sealOrder(ctx, tenant, c)
	case *clusterv1.DecideAcmeAuthorization:
		p.Command, err = l.sealDecision(ctx, tenant, c)
	}
	if err != nil {
		return p, err
	}
	// The reasons of the system are fixed texts. One of them belongs to the command that creates the tenant's key.
	if p.Reason == "" || len(p.Reason) > state.MaxReason || p.Actor == "system" || keepsReason(p.Command) {
		return p, nil
	}
	sealed, err := l.sealPayload(ctx, tenant, events.Event{Reason: p.Reason})
	if lacksKey(err) { // a freeze or a revocation must work without the tenant's regions
		return p, nil
	}
	p.Reason, p.Sealed = events.SealedText, sealed
	return p, err
}

// keepsReason reports whether a command's reason becomes part of a resource that every controller shows, or must
// outlive the tenant's key.
func keepsReason(command proto.Message) bool {
	switch command.(type) {
	case *clusterv1.RequestApproval, *clusterv1.DecideApproval, *clusterv1.PlaceLegalHold, *clusterv1.SetTenantState,
		*clusterv1.StartJob, *clusterv1.RetryJob, *clusterv1.SetRules, *clusterv1.StartRollout, *clusterv1.StartRotation,
		*clusterv1.StartMigration, *clusterv1.StartDrill, *clusterv1.ScheduleDrill, *clusterv1.ShredScope, *clusterv1.BindTenant,
		*clusterv1.StartEviction:
		return true
	}
	return false
}
