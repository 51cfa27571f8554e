package review

import (
	"context"
	"encoding/json"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/apps/rights"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// Bundles reads and revokes bundles by their full names. The number 0 stands for all versions.
type Bundles interface {
	Get(ctx context.Context, name string) (bundle.Bundle, error)
	RevokeVersion(ctx context.Context, name string, number uint32, reason, actor string) error
}

// Service starts, decides and reads reviews.
type Service struct {
	Database *database.Service
	Bundles  Bundles
}

func (s Service) propose(ctx context.Context, name, actor string, command proto.Message) error {
	_, err := s.Database.Log.Propose(ctx, state.Proposal{Actor: actor, Tenant: resource.Segment(name, "tenants"), Command: command})
	return err
}

// Start lists the logins that a ring has now. It reads the ring and not the records, so it also shows drift and the roles
// that CSM does not own.
func (s Service) Start(ctx context.Context, name, title string, due time.Time, actor string) error {
	cluster := resource.Parent(name)
	seen, err := s.Database.ReadAfresh(ctx, cluster)
	if err != nil {
		return err
	}
	holders, err := s.Database.ReadHolders(ctx, cluster, seen)
	if err != nil {
		return err
	}
	uses, err := s.Database.LastUses(ctx, cluster)
	if err != nil {
		return err
	}

	var items [][]byte
	for _, l := range logins(seen.Ring, holders, uses) {
		item, err := json.Marshal(l)
		if err != nil {
			return err
		}
		items = append(items, item)
	}
	commands := []*clusterv1.StartAccessReview{{Name: name, Title: title, DueMs: due.UnixMilli()}}
	for _, some := range database.Batches(items, func(item []byte) int { return len(item) }) {
		commands = append(commands, &clusterv1.StartAccessReview{Name: name, Items: some})
	}
	commands[len(commands)-1].Complete = true
	for _, command := range commands {
		if err := s.propose(ctx, name, actor, command); err != nil {
			return err
		}
	}
	return nil
}

func logins(ring *roles.Ring, holders database.Holders, uses map[string]time.Time) (all []Login) {
	c := rights.Cluster{Roles: ring.Rights(), Identities: ring.IdentitiesByRole()}
	for _, e := range c.Ask(rights.Question{}) {
		l := Login{Role: e.Login, Source: Foreign, Identities: bounded(e.Identities), MemberOf: bounded(ring.Roles[e.Login].MemberOf),
			Access: bounded(describeRights(e)), LastUseTime: uses[e.Login]}

		switch r, holder := holders.Records[e.Login], holders.Of(e.Login); {
		case r != nil && r.Adopted() && !ring.Owns(e.Login):
			l.Owner = r.Owner
		case r != nil:
			l.Source, l.Holder, l.Owner, l.SinceTime = r.Source, r.Holder, r.Owner, r.ActiveTime
		case holders.IsUndeclared(e.Login):
			l.Source, l.Holder = database.FromAPI, describeHolder(holder)
		case holder.Kind != rights.UnknownHolder:
			l.Source, l.Holder = OfCSM, describeHolder(holder)
		}
		all = append(all, l)
	}
	return all
}

// bounded keeps an item within the size of a command, and says so.
func bounded(list []string) []string { return few.Lines(list, 40) }

// Decide keeps or revokes one login. The caller has checked that the subject may decide. Repeating the call is safe.
func (s Service) Decide(ctx context.Context, name string, item Login, decision, comment, subject, actor string) error {
	if decision == Revoke && item.Source == database.FromFile {
		if err := s.checkManaged(ctx, resource.Parent(name), item); err != nil {
			return err
		}
	}
	if decision == Revoke && item.Source == database.FromAPI { // only a role with a record can end
		if err := s.Database.Declare(ctx, resource.Parent(name), item.Role, actor); err != nil {
			return err
		}
	}
	err := s.propose(ctx, name, actor, &clusterv1.DecideAccessReview{Name: name, Role: item.Role, Decision: decision, Decider: subject,
		Comment: comment})
	if err == nil && item.Source == Foreign && !state.OnlyTries(ctx) { // the survey reports a revoked login until it is dropped
		if err := s.Database.Survey(ctx, resource.Parent(name)); !fault.HasReason(err, database.NotConnected) {
			return err
		}
	}
	if err != nil || decision != Revoke || item.Source != database.FromBundle {
		return err
	}
	return s.revokeBundle(ctx, name, item, actor)
}

// Close ends a review. Undecided logins keep their access, and the result says so.
func (s Service) Close(ctx context.Context, name, actor string) error {
	return s.propose(ctx, name, actor, &clusterv1.CloseAccessReview{Name: name})
}
