package database

import (
	"cmp"
	"context"
	"crypto/tls"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/controller/apps/database/ringtls"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// handshakeLimit bounds the work inside a TLS handshake, which outlives the request that began it.
	handshakeLimit = 5 * time.Second
	idleLimit      = 5 * time.Minute
)

// link holds this controller's sessions on one ring, and its client certificate. The key never leaves memory.
type link struct {
	*ringdb.Pool
	revision uint64
	lastUse  time.Time
	// clusterAuthority is the cluster's CA when the link was made. During a rotation, the controllers need a
	// certificate of the new one, and only a new handshake asks for that.
	clusterAuthority string
	client           ringtls.Client
}

// ring is a link with the nodes to try first.
type ring struct {
	*ringdb.Pool
	Connection
	contactPoints []ringdb.Node
	superuser     keptSuperuser
}

func (s *Service) open(ctx context.Context, cluster string) (*ring, error) {
	if s.Rehearsal {
		return nil, restored.ErrRehearsal()
	}
	c, err := s.Connection(ctx, cluster)
	if err != nil {
		return nil, err
	}
	instances, err := s.instances(ctx, cluster)
	if err != nil {
		return nil, err
	}
	password, err := s.deps.Keyring.Open(ctx, Name(cluster), c.sealedPassword)
	if err != nil {
		return nil, err
	}
	defer password.Zero()
	t, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (trust.Trust, error) {
		return trust.TrustOf(ctx, q, cluster)
	})
	if err != nil {
		return nil, err
	}
	superuser, err := s.keptSuperuser(ctx, cluster)
	if err != nil {
		return nil, err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.links[cluster]
	if l == nil || l.revision < c.loginRevision || l.clusterAuthority != t.Authority {
		if l != nil {
			l.Close()
		}
		l = &link{revision: c.loginRevision, clusterAuthority: t.Authority}
		l.Pool = ringdb.NewPool(ringdb.Login{Role: c.Role, Password: string(password.Reveal()), Control: s.deps.DialControl, Relay: s.deps.Relay,
			TLS: func(host string) *tls.Config { return s.tlsConfig(l, c, host) }})
		s.links[cluster] = l
	}
	l.lastUse = s.Clock.Now()
	r := &ring{Pool: l.Pool, Connection: c, superuser: superuser}
	for _, i := range instances {
		r.contactPoints = append(r.contactPoints, contactPoint(i))
	}
	return r, nil
}

// closeIdle closes sessions that are no longer used, and all of them when ctx ends.
func (s *Service) closeIdle(ctx context.Context) error {
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-s.Clock.After(idleLimit):
		}
		s.closeIdleLinks(ctx)
	}
	return nil
}

func (s *Service) closeIdleLinks(ctx context.Context) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for cluster, l := range s.links {
		if ctx.Err() != nil || s.Clock.Since(l.lastUse) > idleLimit {
			l.Close()
			delete(s.links, cluster)
			s.readings.Delete(cluster)
		}
	}
}

// members returns all nodes of the ring. The ring is asked, because a node without an agent serves clients too.
func (r *ring) members(ctx context.Context) (nodes []ringdb.Node, err error) {
	err = r.Any(ctx, r.contactPoints, func(c *ringdb.Conn) (err error) {
		nodes, err = c.Members(ctx)
		return err
	})
	if err != nil {
		return nil, err
	}
	for i, n := range nodes {
		if known := slices.IndexFunc(r.contactPoints, func(p ringdb.Node) bool { return p.HostID == n.HostID }); known >= 0 {
			nodes[i].Name, nodes[i].Address = r.contactPoints[known].Name, r.contactPoints[known].Address
		}
	}
	slices.SortFunc(nodes, func(a, b ringdb.Node) int {
		return cmp.Or(cmp.Compare(a.Datacenter, b.Datacenter), cmp.Compare(a.Address, b.Address))
	})
	r.Retain(slices.Concat(nodes, r.contactPoints))
	return nodes, nil
}

// read returns the ring's roles and the node that gave them. recorded are roles that CSM may take for its own.
func (r *ring) read(ctx context.Context, from []ringdb.Node, recorded []Role) (actual *roles.Ring, node ringdb.Node, err error) {
	err = r.Any(ctx, from, func(c *ringdb.Conn) (err error) {
		node = c.Node
		actual, err = c.Ring(ctx)
		return err
	})
	if err != nil {
		return nil, node, r.explainReplicas(ctx, err)
	}
	actual.HasSuperuser = actual.TakesPasswords && r.superuser.isIn(actual, r.Role)
	actual.Recorded = map[string]bool{}
	for _, role := range recorded {
		actual.Recorded[role.Name] = role.Source == FromBundle
	}
	return actual, node, nil
}

// ReadRing returns all roles that a cluster's ring has now.
func (s *Service) ReadRing(ctx context.Context, cluster string) (*roles.Ring, error) {
	r, err := s.open(ctx, cluster)
	if err != nil {
		return nil, err
	}
	actual, _, err := r.read(ctx, r.contactPoints, nil)
	return actual, err
}

func (s *Service) tlsConfig(l *link, c Connection, host string) *tls.Config {
	return &tls.Config{
		MinVersion:         tls.VersionTLS12,
		InsecureSkipVerify: true, // VerifyConnection does it, with the anchors of the moment
		VerifyConnection: func(cs tls.ConnectionState) error {
			ctx, cancel := context.WithTimeout(context.Background(), handshakeLimit)
			defer cancel()
			return ringtls.VerifyNode(ctx, s.Store, c.Cluster, cs.PeerCertificates, s.Clock.Now(), host)
		},
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			ctx, cancel := context.WithTimeout(context.Background(), handshakeLimit)
			defer cancel()
			return s.clientCertificate(ctx, l, c)
		},
	}
}

func (s *Service) clientCertificate(ctx context.Context, l *link, c Connection) (*tls.Certificate, error) {
	t, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (trust.Trust, error) {
		return trust.TrustOf(ctx, q, c.Cluster)
	})
	if err != nil {
		return nil, err
	}
	id, err := s.identity(ctx, c.Cluster)
	if err != nil {
		return nil, err
	}
	return l.client.Certificate(ctx, s.deps.Issuance, s.Clock.Now(), ringtls.Request{Tenant: resource.Segment(c.Cluster, "tenants"),
		Authority: cmp.Or(c.Authority, t.Authority), Region: t.Region, Identity: id,
		Subject: fleetdb.LoginSubject(c.Cluster), Reason: "login of " + s.Controller + " to " + c.Cluster})
}
