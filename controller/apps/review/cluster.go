package review

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/rights"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/peers"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// readWithin bounds the wait for a ring. Its roles are then unknown.
const readWithin = 15 * time.Second

// ReadCluster gathers what decides who can get into a cluster. A ring that cannot be read is a gap in the result, and no error.
func (s Service) ReadCluster(ctx context.Context, cluster string) (rights.Cluster, error) {
	c := rights.Cluster{ReadTime: s.Database.Clock.Now()}
	if err := s.addOpenings(ctx, cluster, &c); err != nil {
		return c, err
	}

	reading, cancel := context.WithTimeout(ctx, readWithin)
	defer cancel()
	seen, err := s.Database.Read(reading, cluster)
	if err != nil {
		c.Unknown = append(c.Unknown, rights.AccessGap{What: rights.UnknownRoles, Detail: fault.From(err).Error()})
		return c, ctx.Err()
	}
	if seen.Partial {
		c.Unknown = append(c.Unknown, rights.AccessGap{What: rights.UnknownSessions, Detail: "a node does not answer"})
	}

	c.Roles, c.Identities, c.Views = seen.Ring.Rights(), seen.Ring.IdentitiesByRole(), seen.Ring.Views
	c.Authorizer = c.Authorizer && !seen.NoAuthorizer // a client can choose its node
	c.Resources, c.TakesPasswords, c.ReadTime = seen.Ring.Resources, seen.Ring.TakesPasswords, seen.Time
	c.Logins, err = s.readLogins(ctx, cluster, seen)
	return c, err
}

func (s Service) addOpenings(ctx context.Context, cluster string, c *rights.Cluster) error {
	former, err := state.Read(ctx, s.Database.Store, func(ctx context.Context, q state.Querier) ([]peers.FormerPeer, error) {
		return peers.Former(ctx, q, cluster, c.ReadTime)
	})
	if err != nil {
		return fmt.Errorf("read the former peers of %s: %w", cluster, err)
	}
	for _, p := range former {
		c.Openings = append(c.Openings, rights.Opening{Port: rights.Internode, HasEnded: true,
			Holder: rights.AccessHolder{Kind: rights.Node, Name: resource.Last(p.Node)}})
	}

	openings, unseen, err := s.Database.Openings(ctx, cluster)
	if fault.Is(err, fault.NotFound) {
		c.Unknown = append(c.Unknown, rights.AccessGap{What: rights.UnknownPorts, Detail: "no agent reports a node"})
		return nil
	}
	if err != nil {
		return err
	}

	c.Openings = append(c.Openings, openings...)
	if len(unseen) > 0 {
		c.Unknown = append(c.Unknown, rights.AccessGap{What: rights.UnknownPorts, Detail: "no current and complete report of " + describeNodes(unseen)})
	}
	return nil
}

func describeNodes(names []string) string {
	const shown = 5
	var ids []string
	for _, name := range names {
		ids = append(ids, resource.Last(name))
	}
	return strings.Join(few.Items(ids, shown), ", ")
}

func (s Service) readLogins(ctx context.Context, cluster string, seen database.Reading) (map[string]rights.Login, error) {
	holders, err := s.Database.ReadHolders(ctx, cluster, seen)
	if err != nil {
		return nil, err
	}
	uses, err := s.Database.LastUses(ctx, cluster)
	if err != nil {
		return nil, fmt.Errorf("read the last logins: %w", err)
	}
	old, err := s.Database.CountOldSessions(ctx, cluster)
	if err != nil {
		return nil, fmt.Errorf("read the old sessions: %w", err)
	}

	all := make(map[string]rights.Login, len(seen.Ring.Roles))
	add := func(name string) {
		l := rights.Login{Holder: holders.Of(name), Sessions: seen.Sessions[name], OldSessions: old[name], LastLogin: uses[name]}
		if l.Sessions > 0 {
			l.LastLogin = seen.Time
		}
		if r := holders.Records[name]; r != nil {
			l.HasEnded, l.HasJMX = !r.Live(), r.MayUseJMX()
		}
		all[name] = l
	}

	for name := range seen.Ring.Roles {
		add(name)
	}
	for name, r := range holders.Records {
		if r.Login && !r.Live() {
			add(name)
		}
	}
	return all, nil
}
