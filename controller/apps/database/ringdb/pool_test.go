package ringdb

import (
	"crypto/tls"
	"errors"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/cassandra/cql/cqltest"
	"github.com/cassandra-security-manager/csm/test/harness/handmade"
)

// systemLocal is what the driver must read before it opens a session.
var systemLocal = []cqltest.Row{{"host_id": []byte("0123456789abcdef"), "data_center": []byte("dc1"), "rack": []byte("r1"),
	"release_version": []byte("5.0.8"), "rpc_address": {127, 0, 0, 1}, "tokens": cqltest.Texts("0")}}

// startPool returns a pool without sessions, and a node that it can reach.
func startPool(t *testing.T) (*Pool, Node) {
	t.Helper()

	key, leaf := handmade.New(t).Leaf("n1")
	server := &cqltest.Server{
		Answer: func(string, uint16) cqltest.Answer { return cqltest.Project(systemLocal, "*") },
		TLS:    &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{leaf.Raw}, PrivateKey: key}}},
	}
	server.Start(t)

	pool := NewPool(Login{TLS: func(string) *tls.Config { return &tls.Config{InsecureSkipVerify: true} }})
	t.Cleanup(pool.Close)
	return pool, Node{Address: server.Address()}
}

func TestClosingAPoolDuringWorkBlamesNoNode(t *testing.T) {
	pool, node := startPool(t)

	err := pool.On(t.Context(), node, func(c *Conn) error {
		pool.Close()
		return c.Exec(t.Context(), "DROP ROLE app")
	})
	if !errors.Is(err, ErrClosed) {
		t.Errorf("got %v, want %v", err, ErrClosed)
	}
}

func TestAClosedPoolStartsNoWork(t *testing.T) {
	pool, node := startPool(t)
	pool.Close()

	err := pool.Any(t.Context(), []Node{node}, func(*Conn) error {
		t.Error("got a session, want none")
		return nil
	})
	if !errors.Is(err, ErrClosed) {
		t.Errorf("got %v, want %v", err, ErrClosed)
	}
}
