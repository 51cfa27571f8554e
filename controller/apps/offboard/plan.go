package offboard

import (
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// shownItems is how many items of a list a message names.
const shownItems = 4

// maxClusters keeps a plan on one screen. Those with open connections come first.
const maxClusters = 6

// DescribeDeletion adds to a plan what ends with an application, and whom that cuts off.
func (s Service) DescribeDeletion(ctx context.Context, app access.Application, p *plan.Plan) error {
	if !s.Store.InForce(state.Release13) {
		p.Action = ""
		p.Add("its bundles, certificates and database roles keep working, because the upgrade is not finalized; finalize it first")
		return nil
	}

	all, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) ([]clusterAccess, error) { return readAccess(ctx, q, app) })
	if err != nil {
		return err
	}
	if err := checkSeparable(all); err != nil {
		return err
	}

	sessions := s.Database.SessionReader(ctx)
	var busy, idle [][]string
	for _, c := range all {
		p.Version += fmt.Sprintf("%s %q\n", c.cluster, c.endingRoles())
		open := sessions(c.cluster)
		if slices.ContainsFunc(c.endingRoles(), func(role string) bool { return !open.IsIdle(role) }) {
			busy = append(busy, c.describe(open))
		} else {
			idle = append(idle, c.describe(open))
		}
	}
	p.Effects = slices.Concat(p.Effects, slices.Concat(slices.Concat(busy, idle)[:min(len(all), maxClusters)]...))
	if more := len(all) - maxClusters; more > 0 {
		p.Add("its access to %d more clusters ends too", more)
	}

	if valid, err := s.validCertificates(ctx, app); err != nil { // the leader tries again, so this must not stop the deletion
		p.Add("its certificates are revoked as soon as CSM can read them")
	} else if len(valid) > 0 {
		p.Add("its other certificates are revoked: %d", len(valid))
	}
	p.Add("its keyspaces stay; this cannot be undone")
	return nil
}

// endingRoles returns the login roles of the bundles, and the roles that are dropped.
func (c clusterAccess) endingRoles() (names []string) {
	for _, b := range c.bundles {
		for _, v := range b.Live() {
			names = append(names, v.Role)
		}
	}
	for _, r := range c.roles {
		if r.fate == dropped {
			names = append(names, r.Name)
		}
	}
	return names
}

func (c clusterAccess) describe(open database.OpenSessions) (lines []string) {
	id := resource.Last(c.cluster)
	add := func(format string, args ...any) { lines = append(lines, id+": "+fmt.Sprintf(format, args...)) }

	var ending []string
	for _, b := range c.bundles {
		ending = append(ending, "the bundle "+resource.Last(b.Name))
		if why := b.Current().Unrevocable; why != "" && len(lines) == 0 {
			add("the access of its bundles may not end: %s", why)
		}
	}

	for _, r := range c.roles {
		switch r.fate {
		case dropped:
			ending = slices.Insert(ending, 0, "the role "+r.Name)
		case foreign:
			add("the role %s stays, because CSM did not make it for this application", r.Name)
		case shared:
			add("the role %s stays, because %s has its access through it", r.Name, r.member)
		case ofNodes:
			add("the role %s stays, because the nodes use it; to end its password, run `csm db change-passwords -c %s --role %s`",
				r.Name, id, shell.Join(r.Name))
		}
	}

	if len(ending) > 0 {
		lines = slices.Insert(lines, 0, fmt.Sprintf("%s: ends %s, with %s", id, few.Join(ending, shownItems), open.Describe(c.endingRoles()...)))
	}
	return lines
}
