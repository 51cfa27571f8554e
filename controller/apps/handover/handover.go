// Package handover ends CSM's part in the roles and bundles of a released cluster.
//
// Applications keep their logins. Access that CSM has promised to end is ended first, because nothing would end it afterwards.
// CSM drops its own roles only in the session of a superuser that stays, so that the ring is never left without one.
package handover

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Service hands clusters over.
type Service struct {
	feature.Env
	Database *database.Service
}

// Request asks for a hand-over. Without a password, CSM's own roles stay on the ring.
type Request struct {
	Cluster, Actor      string
	Superuser, Password string
}

// HandedOverRoles says what a hand-over does with the roles of a ring.
type HandedOverRoles struct {
	Dropped []string `json:"dropped" example:"[\"csm\"]" doc:"CSM's own roles"`
	Left    []string `json:"left" doc:"CSM's own roles that a superuser should drop, if the ring has them"`
	Ended   []string `json:"ended" doc:"personal and temporary logins, which end early"`
	Kept    []string `json:"kept" example:"[\"orders\"]" doc:"the roles that keep their access; without a superuser, only those that CSM has managed"`
}

// HandOver can be repeated after any failure. A dry run verifies the superuser, also before the release.
func (s *Service) HandOver(ctx context.Context, r Request) (HandedOverRoles, error) {
	h, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (holdings, error) { return readHoldings(ctx, q, r.Cluster) })
	if err != nil {
		return HandedOverRoles{}, err
	}
	if !s.Store.InForce(state.Release13) {
		return HandedOverRoles{}, state.NotUpgraded("the controllers cannot hand over roles and bundles yet")
	}
	if err := h.checkNoLeak(); err != nil {
		return HandedOverRoles{}, err
	}

	out, heir := h.outcome(), (*database.Heir)(nil)
	if h.isConnected() && r.Password != "" {
		if heir, err = s.Database.LogInAsHeir(ctx, h.connection, r.Superuser, r.Password); err != nil {
			return out, err
		}
		defer heir.Close()
		out.Dropped, out.Left = append(out.Dropped, heir.OwnRoles...), []string{}
		out.Kept = slices.DeleteFunc(heir.Roles, func(role string) bool { return slices.Contains(out.Dropped, role) || slices.Contains(out.Ended, role) })
	}
	if state.OnlyTries(ctx) {
		return out, nil
	}

	if err := h.checkReleased(); err != nil {
		return out, err
	}
	if err := s.endTemporary(ctx, h, r.Actor); err != nil {
		return out, err
	}
	if err := h.checkAllEnded(); err != nil {
		return out, err
	}

	if heir != nil {
		if err := heir.DropOwnRoles(ctx); err != nil {
			return out, err
		}
	}
	command := &clusterv1.HandOverCluster{Cluster: r.Cluster, DroppedRoles: out.Dropped}
	if heir != nil {
		command.Superuser = r.Superuser
	}
	_, err = s.Log.Propose(ctx, state.Proposal{ID: rand.Text(), Actor: r.Actor, Tenant: resource.Segment(r.Cluster, "tenants"), Command: command})
	return out, err
}

// endTemporary leaves the statements and their proof to the leader.
func (s *Service) endTemporary(ctx context.Context, h holdings, actor string) error {
	for _, role := range h.roles {
		if !role.Live() || !h.isTemporary(role) {
			continue
		}
		if err := s.Database.End(ctx, h.cluster, role.Name, "the cluster was released", actor); err != nil {
			return fmt.Errorf("end the role %s: %w", role.Name, err)
		}
	}
	return nil
}

// holdings are what CSM manages on a cluster besides its nodes.
type holdings struct {
	cluster    string
	isReleased bool
	// connection is zero if CSM has no login to the ring.
	connection database.Connection
	roles      []database.Role
	bundles    []bundle.Bundle
}

func readHoldings(ctx context.Context, q state.Querier, cluster string) (h holdings, err error) {
	t, err := trust.TrustOf(ctx, q, cluster)
	if err != nil {
		return h, err
	}
	h.cluster, h.isReleased = cluster, t.Released

	if h.bundles, err = bundle.OfCluster(ctx, q, cluster); err != nil {
		return h, fmt.Errorf("read the bundles of %s: %w", cluster, err)
	}
	if h.roles, err = database.ReadRoles(ctx, q, cluster); err != nil {
		return h, fmt.Errorf("read the roles of %s: %w", cluster, err)
	}

	if h.connection, err = database.ReadConnection(ctx, q, cluster); fault.HasReason(err, database.NotConnected) {
		return h, nil
	}
	return h, err
}

func (h holdings) isConnected() bool { return h.connection.Role != "" }

// isTemporary reports whether only CSM would end a role. The role of an application's bundle ends with its certificate.
func (h holdings) isTemporary(r database.Role) bool {
	if r.Source != database.FromBundle {
		return !r.ExpireTime.IsZero()
	}

	return !slices.ContainsFunc(h.bundles, func(b bundle.Bundle) bool {
		isInUse := func(v bundle.Version) bool { return v.Role == r.Name && v.State == bundle.Active }
		return !b.Temporary() && slices.ContainsFunc(b.Versions, isInUse)
	})
}

// outcome is that of a hand-over without a superuser.
func (h holdings) outcome() HandedOverRoles {
	out := HandedOverRoles{Dropped: []string{}, Left: []string{}, Ended: []string{}, Kept: []string{}}
	if h.isConnected() {
		out.Left = h.connection.OwnRoles()
	}

	for _, r := range h.roles {
		switch {
		case r.State == database.Ended:
		case r.State == database.Ending, h.isTemporary(r):
			out.Ended = append(out.Ended, r.Name)
		default:
			out.Kept = append(out.Kept, r.Name)
		}
	}
	return out
}

// checkNoLeak refuses while a leaked file is in its overlap. To end it could be an outage, and to leave it would keep it valid.
func (h holdings) checkNoLeak() error {
	for _, b := range h.bundles {
		for _, v := range b.Live() {
			if id := resource.Last(b.Name); v.Leaked {
				return fault.New(fault.Refused, "bundle-leaked", "version %d of the bundle %s has leaked, and still works", v.Number, id).
					Do("deploy the newer file, and run `csm bundle revoke %s --version %d`", id, v.Number)
			}
		}
	}
	return nil
}

func (h holdings) checkReleased() error {
	if h.isReleased {
		return nil
	}

	id := resource.Last(h.cluster)
	return fault.New(fault.Refused, "not-released", "CSM still manages the nodes of %s", id).Do("run `csm cluster release %s --reason TEXT`", id)
}

func (h holdings) checkAllEnded() error {
	const shown = 5
	ending := h.outcome().Ended
	if len(ending) == 0 {
		return nil
	}

	return fault.New(fault.Conflict, "roles-ending", "CSM is still ending %d roles, such as %s", len(ending), strings.Join(ending[:min(len(ending), shown)], ", ")).
		Do("repeat the command; `csm db roles -c %s --state ending` shows what each waits for", resource.Last(h.cluster))
}
