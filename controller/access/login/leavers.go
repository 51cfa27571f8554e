package login

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// SweepEvery is how often the leader looks for users who have left their source.
const SweepEvery = 15 * time.Minute

// maxOutages is how often a source may be unavailable in one sweep before its other users are skipped.
const maxOutages = 5

// Sweep asks the directories about all their users, stores new names and groups, and disables leavers. A source that
// fails disables no user, and one bad entry does not stop the others. The leader calls it.
func (s *Service) Sweep(ctx context.Context) error {
	users, err := state.Select(ctx, s.env.Store, scanUser, selectUser+`WHERE source <> ? ORDER BY id`, Local)
	if err != nil {
		return err
	}
	failures, outages := map[string]error{}, map[string]int{}
	for _, u := range users {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if outages[u.Source] >= maxOutages {
			continue
		}
		if err := s.sweepUser(ctx, u); err != nil {
			failures[u.Source] = fmt.Errorf("check %s: %w", u.Subject(), err)
			if fault.Is(err, fault.Unavailable) {
				outages[u.Source]++
			}
		}
	}
	return errors.Join(slices.Collect(maps.Values(failures))...)
}

func (s *Service) sweepUser(ctx context.Context, u User) error {
	source, err := s.source(ctx, u.Source)
	if err != nil && !fault.HasReason(err, "no-login-source") {
		return err
	}
	directory, ok := source.(Directory)
	if !ok { // only a login shows that this user still exists
		if limit := s.config.DisableUnusedAfter; limit == 0 || s.env.Clock.Since(u.activeTime) < limit {
			return nil
		}
		return s.disableLeaver(ctx, u, byAbsence)
	}
	who, found, err := directory.Find(ctx, Identity{Source: u.Source, ExternalID: u.externalID, Username: u.Username})
	if err != nil {
		return err
	}
	if !found {
		return s.disableLeaver(ctx, u, byDirectory)
	}
	if _, err := s.User(ctx, u.ID); fault.Is(err, fault.NotFound) { // deleted or renamed during the sweep
		return nil
	}
	_, err = s.syncUser(ctx, who, systemActor)
	return err
}

func (s *Service) disableLeaver(ctx context.Context, u User, cause string) error {
	if u.DisabledBy != "" {
		return nil
	}
	return s.revoke(ctx, state.Proposal{Actor: systemActor,
		Command: &clusterv1.DisableLeaver{Id: u.ID, Revision: u.Revision, Cause: cause}})
}

// disableLeaver makes no exception for the last administrator, whose next login would enable the account again.
func (hooks Hooks) disableLeaver(a *state.Apply, c *clusterv1.DisableLeaver) (*clusterv1.Empty, error) {
	u, err := loadUser(a.Context(), a.Querier(), c.Id)
	if err == nil && u.Revision == c.Revision {
		err = hooks.disable(a, u, c.Cause)
	}
	return &clusterv1.Empty{}, err
}
