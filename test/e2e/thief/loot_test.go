//go:build linux && components

package thief

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/connection"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/state"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/jmx"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// patience bounds one attempt. Silence is no refusal, so an attempt that times out counts as a success.
const patience = 20 * time.Second

// loot is the copy of one credential.
type loot struct {
	credential string
	// getsIn tries a new connection on each node, and session the connections that were opened with the copy.
	getsIn, session func() bool
	// isListed finds the copy in the answer to `csm db who` on table. It is nil for a credential of CSM itself.
	table    string
	isListed func(*loot, api.AccessLine) bool
	// isOnlyCached means that its end leaves nothing to observe but Cassandra's cache of permissions.
	isOnlyCached bool
	hasEnded     bool
}

type login struct {
	tls            *tls.Config
	role, password string
}

func asLogin(port, role string) func(*loot, api.AccessLine) bool {
	return func(_ *loot, e api.AccessLine) bool { return e.Port == port && e.Login == role }
}

// asOldPassword is for a role that outlives the copy. It stands for the copy only while it has sessions of an earlier password.
func asOldPassword(role string) func(*loot, api.AccessLine) bool {
	return func(c *loot, e api.AccessLine) bool { return e.Login == role && (!c.hasEnded || e.OldSessions > 0) }
}

func (s *system) copyLogin(credential string, l login) *loot {
	return s.copyLoginTo("shop.counts", credential, l)
}

// copyLoginTo uses single connections, because a driver would hide that one was closed.
func (s *system) copyLoginTo(table, credential string, l login) *loot {
	config := &tls.Config{Certificates: l.tls.Certificates, InsecureSkipVerify: true} // a thief does not care who answers
	reads := func(c *cql.Conn) error {
		ctx, cancel := context.WithTimeout(s.ctx, patience)
		defer cancel()
		_, _, err := c.Query(ctx, "SELECT * FROM "+table, cql.One, 1)
		return err
	}
	open := func(n *ring.Node) (*cql.Conn, error) {
		ctx, cancel := context.WithTimeout(s.ctx, patience)
		defer cancel()
		c, err := cql.Open(ctx, cql.Options{Address: netip.AddrPortFrom(n.Address, ring.NativePort).String(), TLS: config,
			Username: l.role, Password: []byte(l.password), Driver: "thief"})
		if err != nil {
			return nil, err
		}
		if err := reads(c); err != nil {
			c.Close()
			return nil, err
		}
		return c, nil
	}

	var sessions []*cql.Conn
	for _, n := range s.members {
		s.eventually(func() error {
			c, err := open(n)
			if err == nil {
				sessions = append(sessions, c)
				s.t.Cleanup(c.Close)
			}
			return err
		})
	}

	return &loot{credential: credential, table: table, isListed: asLogin("cql", l.role),
		session: func() bool {
			return slices.ContainsFunc(sessions, func(c *cql.Conn) bool { return !isRefusal(reads(c)) })
		},
		getsIn: s.onAnyMember(func(n *ring.Node) error {
			c, err := open(n)
			if err == nil {
				c.Close()
			}
			return err
		})}
}

func isRefusal(err error) bool {
	isSilence := errors.Is(err, cql.ErrLate) || errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, context.DeadlineExceeded)
	return err != nil && !isSilence
}

func (s *system) onAnyMember(try func(*ring.Node) error) func() bool {
	return func() bool {
		return slices.ContainsFunc(s.members, func(n *ring.Node) bool { return !isRefusal(try(n)) })
	}
}

// copyJMXLogin keeps no session. The JVM gives no way to end one.
func (s *system) copyJMXLogin(f bundleFile) *loot {
	logIn := func(n *ring.Node) error {
		ctx, cancel := context.WithTimeout(s.ctx, patience)
		defer cancel()
		conn, err := jmx.Dial(ctx, "127.0.0.1", uint16(n.JMX), &jmx.Login{User: f.JMXUsername, Password: f.JMXPassword})
		if err == nil {
			conn.Close()
		}
		return err
	}
	for _, n := range s.members {
		s.eventually(func() error { return logIn(n) })
	}

	return &loot{credential: "its login to JMX", table: "shop.counts", isListed: asLogin("jmx", f.JMXUsername),
		getsIn: s.onAnyMember(logIn), session: s.onAnyMember(logIn)}
}

func (s *system) copyKey(credential, file string) *loot {
	works := func() bool { return s.Command(s.ctx, "cluster", "list", "--api-key-file", file).Run() == nil }
	return &loot{credential: credential, getsIn: works, session: works}
}

// copyPeerKey dials from the node's own address, which is the only one that passes where the ring verifies endpoints.
func (s *system) copyPeerKey(credential string, n *ring.Node) *loot {
	var key *tls.Certificate
	s.eventually(func() error {
		inst, _, err := cassandra.Read(n.Config)
		if err != nil || inst.Store("peers") == nil {
			return errors.Join(err, fmt.Errorf("%s has no peer store", n.Name))
		}
		key, err = install.Certificate(inst.Store("peers"))
		return err
	})

	var links []net.Conn
	for _, m := range slices.DeleteFunc(slices.Clone(s.members), func(m *ring.Node) bool { return m == n }) {
		s.eventually(func() error {
			c, err := s.linkTo(m, n.Address, key)
			if err == nil {
				links = append(links, c)
				s.t.Cleanup(func() { _ = c.Close() })
			}
			return err
		})
	}

	return &loot{credential: credential, table: "shop.counts",
		isListed: func(c *loot, e api.AccessLine) bool {
			isFormer := e.Holder.Kind == "node" && e.Holder.Name == n.Name
			return e.Port == "internode" && (isFormer || e.Holder.Kind == "nodes" && !c.hasEnded)
		},
		session: func() bool { return slices.ContainsFunc(links, isOpen) },
		getsIn: s.onAnyMember(func(m *ring.Node) error {
			c, err := s.linkTo(m, n.Address, key)
			if err == nil {
				_ = c.Close() // the attempt has succeeded either way
			}
			return err
		})}
}

// linkTo sends the first message of a peer (HandshakeProtocol.Initiate), and reads the answer that admits it.
func (s *system) linkTo(n *ring.Node, from netip.Addr, key *tls.Certificate) (net.Conn, error) {
	dialer := &net.Dialer{Timeout: patience, LocalAddr: &net.TCPAddr{IP: from.AsSlice()}}
	c, err := tls.DialWithDialer(dialer, "tcp", netip.AddrPortFrom(n.Address, ring.StoragePort).String(),
		&tls.Config{InsecureSkipVerify: true, GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return key, nil }})
	if err != nil {
		return nil, err
	}

	const magic, flags, crcSeed = 0xCA552DFA, 0x0C0C0C12, "\xfa\x2d\x55\xca"
	hello := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, magic), flags)
	hello = binary.BigEndian.AppendUint16(append(append(hello, 6), from.AsSlice()...), ring.StoragePort)
	hello = binary.BigEndian.AppendUint32(hello, crc32.ChecksumIEEE(append([]byte(crcSeed), hello...)))

	_, sendErr := c.Write(hello)
	deadlineErr := c.SetReadDeadline(time.Now().Add(patience))
	_, err = io.ReadFull(c, make([]byte, 12))
	if err := errors.Join(sendErr, deadlineErr, err); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// isOpen relies on Cassandra sending nothing on a link that a peer has opened.
func isOpen(c net.Conn) bool {
	if c.SetReadDeadline(time.Now().Add(50*time.Millisecond)) != nil {
		return false
	}
	_, err := c.Read(make([]byte, 1))
	return !isRefusal(err)
}

func identityFolder(a *controllers.Agent) string { return filepath.Join(a.State, "cassandra") }

// agentsLogin returns a function that asks the controllers with a copy of the agent's present identity.
func (s *system) agentsLogin(a *controllers.Agent) func() (*agentv1.GetRingLoginResponse, error) {
	identity, err := state.ReadIdentity(identityFolder(a))
	s.must(err)

	return func() (*agentv1.GetRingLoginResponse, error) {
		config := connection.IdentityTLS(func() *state.Identity { return identity }, time.Now)
		conn, err := grpc.NewClient(s.Plane.Fleet("shop").Controllers[0], grpc.WithTransportCredentials(credentials.NewTLS(config)))
		if err != nil {
			return nil, err
		}
		defer conn.Close()

		ctx, cancel := context.WithTimeout(s.ctx, patience)
		defer cancel()
		return agentv1.NewAgentServiceClient(conn).GetRingLogin(ctx, &agentv1.GetRingLoginRequest{})
	}
}

func (s *system) copyAgentsLogin(a *controllers.Agent) *loot {
	r, err := s.agentsLogin(a)()
	s.must(err)

	c := s.copyLoginTo("system_views.clients", "the agents' password", login{s.client, r.Username, string(r.Password)})
	c.isListed = asOldPassword(r.Username)
	return c
}

func (s *system) copyAgentIdentity(a *controllers.Agent) *loot {
	ask := s.agentsLogin(a)
	works := func() bool { _, err := ask(); return err == nil }
	return &loot{credential: "its agent's identity", getsIn: works, session: works}
}
