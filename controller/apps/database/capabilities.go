package database

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// shownItems is how many items of a list a message names.
const shownItems = 5

// How clients log in to a ring.
const (
	LoginCertificate = "certificate"
	LoginPassword    = "password"
	LoginNone        = "none"
)

const allowAllAuthenticator = "AllowAllAuthenticator"

// slowCaches is the delay of an end above which users are warned.
const slowCaches = time.Minute

// Capabilities says how access to a ring begins and ends.
type Capabilities struct {
	Login string `json:"login,omitempty"`
	// CannotEnd says why open sessions keep their access when a role ends. It is empty if they lose it.
	CannotEnd string `json:"cannotEnd,omitempty"`
	// EndsWithin is how long the slowest node may act on a dropped role.
	EndsWithin time.Duration `json:"endsWithin,omitempty"`
	// NoAuthorizer is set if some node does not enforce the permissions in system_auth.
	NoAuthorizer bool     `json:"noAuthorizer,omitempty"`
	Warnings     []string `json:"warnings,omitempty"`
	// Partial is set if some node did not answer. bundle.ReadUses reads it by its JSON name.
	Partial bool `json:"partial,omitempty"`
	// OneReplicaReaders are the first few nodes of larger data centres that read roles from one replica.
	OneReplicaReaders []string `json:"oneReplicaReaders,omitempty"`
}

// nodeSettings are the settings of a node, or why they are unknown.
type nodeSettings struct {
	ringdb.Node
	ringdb.Settings
	err error
}

// Capabilities asks every node of a ring. For a ring that is being secured, it returns what the last pass will bring.
func (s *Service) Capabilities(ctx context.Context, cluster string) (Capabilities, error) {
	c, err := s.presentCapabilities(ctx, cluster)
	if err != nil || c.CannotEnd == "" {
		return c, err
	}

	next, err := s.upcoming(ctx, cluster)
	return c.after(next), err
}

// presentCapabilities needs no connection for a ring without logins, or for one whose logins CSM cannot write.
func (s *Service) presentCapabilities(ctx context.Context, cluster string) (Capabilities, error) {
	instances, err := s.instances(ctx, cluster)
	if err == nil && allowsAll(instances) {
		return judge([]nodeSettings{{Node: contactPoint(instances[0]), Settings: ringdb.Settings{Authenticator: allowAllAuthenticator}}})
	}

	r, err := s.open(ctx, cluster)
	if at := slices.IndexFunc(instances, keepsLogins); at >= 0 && fault.HasReason(err, NotConnected) {
		why := fmt.Sprintf("CSM writes no roles for %.100s on Cassandra %.30s", instances[at].Authenticator, instances[at].CassandraVersion)
		return Capabilities{Login: LoginNone, CannotEnd: why, Warnings: []string{"the bundle has no login, so the application keeps its own"}}, nil
	}
	if err != nil {
		return Capabilities{}, err
	}
	return r.capabilities(ctx, nil)
}

func keepsLogins(i instance) bool { return nodeconfig.KeepsLogins(i.Authenticator, i.CassandraVersion) }

// capabilities also runs visit, if it is not nil, on each node that answers.
func (r *ring) capabilities(ctx context.Context, visit func(*ringdb.Conn) error) (Capabilities, error) {
	members, err := r.members(ctx)
	if err != nil {
		return Capabilities{}, err
	}
	nodes := make([]nodeSettings, len(members))
	errs := r.Each(ctx, members, func(i int, c *ringdb.Conn) (err error) {
		if nodes[i].Settings, err = c.Settings(ctx); err != nil || visit == nil {
			return err
		}
		return visit(c)
	})
	if err := r.Err(); err != nil {
		return Capabilities{}, err
	}

	for i := range nodes {
		nodes[i].Node, nodes[i].err = members[i], errs[i]
	}
	return judge(nodes)
}

// judge takes the worst of the nodes. It fails if none has answered.
func judge(nodes []nodeSettings) (c Capabilities, err error) {
	var silent, vulnerable []string
	c.Login = LoginCertificate
	for _, n := range nodes {
		if n.err != nil {
			silent, err = append(silent, n.Address+" in "+n.Datacenter), cmp.Or(err, n.err)
			continue
		}
		c.EndsWithin, c.NoAuthorizer = max(c.EndsWithin, n.CacheTime), c.NoAuthorizer || !n.Enforces()
		switch {
		case n.Authenticator == allowAllAuthenticator:
			c.Login, c.CannotEnd = LoginNone, n.Address+" runs with AllowAllAuthenticator, so clients need no role"
		case !n.Enforces():
			c.CannotEnd = cmp.Or(c.CannotEnd, fmt.Sprintf("%s runs with %s instead of CassandraAuthorizer, so an open session keeps "+
				"its access when its role is dropped", n.Address, n.Authorizer))
		}
		if c.Login == LoginCertificate && !strings.HasPrefix(n.Authenticator, "MutualTls") {
			c.Login = LoginPassword
		}
		if ringdb.AtLeast(n.Version, 5, 0, 0) && !ringdb.AtLeast(n.Version, 5, 0, 7) {
			vulnerable = append(vulnerable, n.Address+" ("+n.Version+")")
		}
	}
	if len(silent) == len(nodes) {
		return Capabilities{}, err
	}
	if len(vulnerable) > 0 {
		c.Warnings = append(c.Warnings, "CVE-2026-27314: before Cassandra 5.0.7, a role that may create roles can map a certificate to a "+
			"superuser; upgrade "+firstFew(vulnerable))
	}
	if weak := weakWriters(nodes); len(weak) > 0 {
		c.Warnings = append(c.Warnings, "a node can miss a revocation; set auth_write_consistency_level to EACH_QUORUM on "+firstFew(weak))
	}
	if c.Login != LoginNone {
		c.OneReplicaReaders = few.Items(oneReplicaReaders(nodes), shownItems)
	}
	if c.EndsWithin > slowCaches {
		c.Warnings = append(c.Warnings, fmt.Sprintf("access ends up to %s late; lower roles_validity and permissions_validity", c.EndsWithin))
	}
	if c.Partial = len(silent) > 0; c.Partial {
		c.Warnings = append(c.Warnings, "these nodes are down or unreachable, so CSM cannot check their logins: "+firstFew(silent))
	}
	return c, nil
}

// firstFew joins the first few items of a list.
func firstFew(items []string) string { return strings.Join(few.Items(items, shownItems), ", ") }
