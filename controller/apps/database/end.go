package database

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// expire ends the roles of a cluster whose time is over.
func (s *Service) expire(ctx context.Context, cluster string) error {
	due, err := s.roles(ctx, `cluster = ? AND `+expired, cluster, s.Clock.Now().UnixMilli())
	var changes []*clusterv1.DatabaseRoleChange
	for _, r := range due {
		changes = append(changes, &clusterv1.DatabaseRoleChange{Role: r.Name, Source: r.Source, Reason: "expired"})
	}
	return cmp.Or(err, s.change(ctx, cluster, systemActor, changes, 0))
}

// expired selects the live roles that have expired at the time in its parameter.
const expired = `state IN ('pending', 'active') AND expire_ms BETWEEN 1 AND ?`

// drop drops the ending roles of a cluster, except those that converge drops after their replacements.
func (s *Service) drop(ctx context.Context, cluster string) error {
	var ending []Role
	if err := s.whileNotSending(cluster, func() error {
		all, err := s.roles(ctx, `cluster = ? AND state IN ('pending', 'ending')`, cluster)
		converging := slices.ContainsFunc(all, Role.awaitsFile)
		ending = slices.DeleteFunc(all, func(r Role) bool { return r.Live() || converging && r.leftFile() })
		return err
	}); err != nil || len(ending) == 0 {
		return err
	}
	result, err := s.settle(ctx, cluster, nil, ending)
	if ringdb.LacksReplicas(err) {
		result, err = s.disable(ctx, cluster, ending, err)
	}
	return s.advance(ctx, cluster, ending, result, err)
}

// observation is what one node says about the dropped roles.
type observation struct {
	node ringdb.Node
	// existing are the roles that the node can still read.
	existing map[string]bool
	// connected holds the sessions that it never checks again, by role.
	connected map[string][]string
	// forgets is when its caches hold nothing from before this reading.
	forgets time.Time
	err     error
}

// prove asks each node whether the dropped roles are gone. A successful DROP ROLE does not show that: a data centre that
// has just died may miss the write, and each node caches permissions.
func (s *Service) prove(ctx context.Context, cluster string) error {
	all, err := s.rolesIn(ctx, cluster, dropped)
	if err != nil {
		return err
	}
	var out reports
	var open []Role
	var reusable []string
	for _, r := range all {
		if len(r.Proofs) == 0 && !r.isOneTimeLogin() {
			reusable = append(reusable, r.Name)
		}
		if len(r.Proofs) == 0 || slices.ContainsFunc(r.Proofs, func(p EndProof) bool { return p.EndTime.IsZero() }) {
			open = append(open, r)
		} else if !slices.ContainsFunc(r.Proofs, func(p EndProof) bool { return p.EndTime.After(s.Clock.Now()) }) {
			out.add(r, Ended, Progress{Proofs: r.Proofs})
		}
	}
	if err := s.endSessions(ctx, cluster, reusable); err != nil {
		return err
	}
	if err := s.report(ctx, cluster, systemActor, out); err != nil || len(open) == 0 {
		return err
	}
	return s.collectProofs(ctx, cluster, open)
}

func (s *Service) collectProofs(ctx context.Context, cluster string, open []Role) error {
	observations, err := s.observe(ctx, cluster, open)
	if err != nil {
		return s.advance(ctx, cluster, open, settlement{}, err)
	}
	// A node that missed the write must coordinate the next DROP ROLE, because the others see no role to drop.
	var stale []ringdb.Node
	for _, seen := range observations {
		if len(seen.existing) > 0 {
			stale = append(stale, seen.node)
		}
	}
	var failure error
	if len(stale) > 0 {
		_, failure = s.settle(ctx, cluster, stale, open)
	}
	if errors.Is(failure, ringdb.ErrClosed) { // no fault of a role or a node
		return errUnfinished
	}

	var out reports
	var unfinished error
	for _, r := range open {
		progress := proofsOf(r, observations, failure)
		if out.add(r, dropped, progress); progress.Problem != "" {
			unfinished = errUnfinished
		}
	}
	return cmp.Or(s.report(ctx, cluster, systemActor, out), unfinished)
}

func (s *Service) observe(ctx context.Context, cluster string, open []Role) ([]observation, error) {
	r, err := s.open(ctx, cluster)
	if err != nil {
		return nil, err
	}
	members, err := r.members(ctx)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, role := range open {
		names = append(names, role.Name)
	}
	all := make([]observation, len(members))
	errs := r.Each(ctx, members, func(i int, c *ringdb.Conn) error {
		settings, err := c.Settings(ctx)
		if err != nil {
			return err
		}
		if all[i].existing, err = c.Existing(ctx, settings, names); err != nil {
			return err
		}
		all[i].forgets = s.Clock.Now().Add(settings.CacheTime).UTC().Truncate(time.Millisecond)
		if !settings.Enforces() {
			all[i].connected, err = c.Sessions(ctx)
		}
		return err
	})
	for i := range all {
		all[i].node, all[i].err = members[i], errs[i]
	}
	return all, cmp.Or(ctx.Err(), r.Err())
}

// proofsOf adds new observations to the proofs that a role has. A node that has left the ring no longer counts.
// redrop is the error of the latest repeated DROP ROLE.
func proofsOf(r Role, observations []observation, redrop error) (p Progress) {
	proved := map[string]time.Time{}
	for _, proof := range r.Proofs {
		proved[proof.Node] = proof.EndTime
	}
	var waiting []string
	var cause string
	for _, seen := range observations {
		proof, why := EndProof{Node: seen.node.Address, Datacenter: seen.node.Datacenter}, ""
		switch earlier := proved[proof.Node]; {
		case seen.existing[r.Name] && redrop != nil:
			why = describe(redrop)
		case seen.existing[r.Name]:
			why = proof.Node + " still has the role"
		case len(seen.connected[r.Name]) > 0:
			why = "the role has an open session on " + proof.Node + ", which does not enforce permissions; stop the client"
		case !earlier.IsZero():
			proof.EndTime = earlier
		case seen.err != nil:
			why = describe(seen.err)
		default:
			proof.EndTime = seen.forgets.Add(r.jmxDelay())
		}
		if p.Proofs = append(p.Proofs, proof); why != "" {
			waiting, cause = append(waiting, proof.Node+" in "+proof.Datacenter), cmp.Or(cause, why)
		}
	}
	if len(waiting) > 0 {
		p.Problem = "not proved on " + firstFew(waiting) + ": " + cause
	}
	return p
}
