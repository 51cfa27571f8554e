package offboard

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const personalLoginEnded = "database-role.end-personal"

// readWithin bounds the wait for one ring, which must not hold up the end of a person.
const readWithin = 5 * time.Second

// shellWork is what the personal logins of one person have done in one cluster.
type shellWork struct {
	// live holds the logins that have not ended. made says, for each role that another has created, when that one ended.
	live map[string]bool
	made map[string]time.Time
}

// loginsMade returns the logins that a person has created with `csm db shell`, and whose passwords have not changed since that shell.
func (s Service) loginsMade(ctx context.Context, accounts []string) (seen []person.SeenSecret, failures error) {
	ended, err := s.search(ctx, events.Filter{Type: personalLoginEnded})
	if err != nil {
		return nil, fmt.Errorf("find the personal logins that have ended: %w", err)
	}
	live, err := s.Database.PersonalLogins(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the personal logins: %w", err)
	}

	byCluster := map[string]shellWork{}
	of := func(role string) shellWork {
		cluster := resource.Parent(role)
		if byCluster[cluster].made == nil {
			byCluster[cluster] = shellWork{map[string]bool{}, map[string]time.Time{}}
		}
		return byCluster[cluster]
	}
	for _, e := range slices.Backward(ended) {
		for role := range strings.FieldsSeq(e.Details["made"]) {
			if slices.Contains(accounts, e.Details["holder"]) {
				of(e.Resource).made[role] = e.Time
			}
		}
	}
	for _, r := range live {
		if slices.Contains(accounts, r.Holder) {
			of(r.FullName).live[r.Name] = true
		}
	}

	for _, cluster := range slices.Sorted(maps.Keys(byCluster)) {
		logins, err := s.stillWorking(ctx, cluster, byCluster[cluster])
		failures = errors.Join(failures, err)

		for _, login := range logins {
			id := resource.Last(cluster)
			seen = append(seen, person.SeenSecret{Resource: cluster, Label: "the password of " + login + " in " + id + ", which she has created",
				Command: "csm db change-passwords -c " + id + tenantFlag(cluster) + " --role " + shell.Join(login)})
		}
	}
	return seen, failures
}

// stillWorking adds what the live shells have made, and returns the logins whose passwords are from that time.
func (s Service) stillWorking(ctx context.Context, cluster string, w shellWork) (logins []string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, readWithin)
	defer cancel()
	ring, err := s.Database.ReadRing(ctx, cluster)
	if err != nil {
		return nil, fmt.Errorf("read the roles of %s: %w", resource.Last(cluster), err)
	}

	for role, until := range w.made {
		if !ring.Roles[role].Written.After(until) {
			logins = append(logins, role)
		}
	}
	for login := range w.live {
		logins = append(logins, ring.MadeBy(login)...)
	}

	logins = slices.DeleteFunc(logins, func(role string) bool { return !ring.Roles[role].Login || ring.Roles[role].PasswordHash == "" })
	return slices.Compact(slices.Sorted(slices.Values(logins))), nil
}
