package database

import (
	"context"
	"crypto/tls"

	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// DialAs opens a session on one node with a person's login. The cluster need not be connected. The caller closes the session.
func (s *Service) DialAs(ctx context.Context, cluster, role, password string) (conn *ringdb.Conn, err error) {
	instances, err := s.instances(ctx, cluster)
	if err != nil {
		return nil, err
	}
	own := s.personLink(cluster)
	login := ringdb.Login{Role: role, Password: password,
		TLS: func(host string) *tls.Config { return s.tlsConfig(own, Connection{Cluster: cluster}, host) }}
	for _, i := range instances {
		if conn, err = ringdb.Dial(contactPoint(i), login); err == nil || ringdb.WrongPassword(err) || ctx.Err() != nil {
			return conn, err
		}
	}
	return nil, fault.From(err).Do("check that the nodes run, and that the controllers reach their CQL port")
}

// personLink holds the one client certificate of all sessions with a person's login, because issuance has an hourly limit.
// Its pool stays empty.
func (s *Service) personLink(cluster string) *link {
	s.mu.Lock()
	defer s.mu.Unlock()

	key := cluster + "/person"
	if s.links[key] == nil {
		s.links[key] = &link{Pool: ringdb.NewPool(ringdb.Login{})}
	}
	s.links[key].lastUse = s.Clock.Now()
	return s.links[key]
}
