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
	login := s.personLogin(cluster, role, password)
	for _, i := range instances {
		if conn, err = ringdb.Dial(contactPoint(i), login); err == nil || ringdb.WrongPassword(err) || ctx.Err() != nil {
			return conn, err
		}
	}
	return nil, fault.From(err).Do("check that the nodes run, and that the controllers reach their CQL port")
}

// ReplicateAs is Replicate on the first node that knows the role as a superuser, and returns its session. A node that reads roles at
// LOCAL_ONE and has just become a replica knows no role until the repair.
func (s *Service) ReplicateAs(ctx context.Context, cluster, actor, role, password string) (*ringdb.Conn, error) {
	instances, err := s.instances(ctx, cluster)
	if err != nil {
		return nil, err
	}

	var refusal error
	for _, i := range instances {
		conn, err := ringdb.Dial(contactPoint(i), s.personLogin(cluster, role, password))
		if ringdb.WrongPassword(err) {
			refusal = err
			continue
		}
		if err != nil {
			return nil, err
		}

		if err = s.Replicate(ctx, cluster, actor, conn); err == nil {
			return conn, nil
		}
		conn.Close()
		if !ringdb.Refused(err) {
			return nil, err
		}
		refusal = err
	}
	return nil, fault.Wrap(refusal, fault.Refused, "ring-refused", "no node lets %q repair system_auth", role).
		Do("run `nodetool repair --full system_auth` on a node, and repeat the command")
}

func (s *Service) personLogin(cluster, role, password string) ringdb.Login {
	own := s.personLink(cluster)
	return ringdb.Login{Role: role, Password: password, Control: s.deps.DialControl, Relay: s.deps.Relay,
		TLS: func(host string) *tls.Config { return s.tlsConfig(own, Connection{Cluster: cluster}, host) }}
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
