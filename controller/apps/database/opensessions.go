package database

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"

	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
)

// OpenSessions are the CQL connections that a ring has now. The zero value means that they are unknown.
type OpenSessions struct {
	// ByRole holds the client's address and port of each connection.
	ByRole map[string][]string
	// IsComplete is true if every node has answered.
	IsComplete bool
}

// OpenSessions asks the nodes, because the agents' lists can be an hour old. It has no error: a ring that does not answer must not
// stop a revocation.
func (s *Service) OpenSessions(ctx context.Context, cluster string) OpenSessions {
	ctx, cancel := context.WithTimeout(ctx, lossesWithin)
	defer cancel()

	r, err := s.open(ctx, cluster)
	if err != nil {
		return OpenSessions{}
	}
	members, err := r.members(ctx)
	if err != nil {
		return OpenSessions{}
	}

	var mu sync.Mutex
	byRole := map[string][]string{}
	errs := r.Each(ctx, members, func(_ int, c *ringdb.Conn) error {
		open, err := c.Sessions(ctx)
		mu.Lock()
		defer mu.Unlock()
		for role, clients := range open {
			byRole[role] = append(byRole[role], clients...)
		}
		return err
	})
	return OpenSessions{ByRole: byRole, IsComplete: errors.Join(errs...) == nil}
}

// SessionReader returns OpenSessions for one plan. It asks each cluster once, and all of them share one time limit.
func (s *Service) SessionReader(ctx context.Context) func(cluster string) OpenSessions {
	read, limit := map[string]OpenSessions{}, s.Clock.Now().Add(2*lossesWithin)
	return func(cluster string) OpenSessions {
		if _, found := read[cluster]; !found && s.Clock.Now().Before(limit) {
			read[cluster] = s.OpenSessions(ctx, cluster)
		}
		return read[cluster]
	}
}

// IsIdle reports whether a role is known to have no session.
func (o OpenSessions) IsIdle(role string) bool { return o.IsComplete && len(o.ByRole[role]) == 0 }

// Describe returns the connections of some roles as a noun phrase, such as "4 open connections from 10.0.0.5, 10.0.0.6".
func (o OpenSessions) Describe(roles ...string) string {
	count, addresses := 0, map[string]bool{}
	for _, role := range roles {
		for _, client := range o.ByRole[role] {
			address, _, _ := net.SplitHostPort(client)
			count++
			addresses[address] = true
		}
	}

	text := fmt.Sprintf("%d open connections", count)
	switch {
	case count == 0 && o.IsComplete:
		return "no open connection"
	case count == 0:
		return "an unknown number of open connections, because CSM cannot ask every node"
	case count == 1:
		text = "1 open connection"
	}

	if !o.IsComplete {
		text = "at least " + text
	}
	return text + " from " + firstFew(slices.Sorted(maps.Keys(addresses)))
}
