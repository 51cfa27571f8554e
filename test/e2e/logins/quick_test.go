//go:build linux && components

package logins_test

import (
	"fmt"
	"log/slog"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/controller/keys/vault/vaulttest"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql/cqltest"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/test/harness/port"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// book has the roles of a CQL port that takes the statements of Vault's plugin and the logins that they make.
type book struct {
	mu    sync.Mutex
	roles map[string]string
}

var (
	made    = regexp.MustCompile(`^(?:CREATE ROLE|ALTER USER) '(\w+)' WITH PASSWORD (?:= )?'([^']+)'`)
	dropped = regexp.MustCompile(`^DROP USER '(\w+)'`)
)

func (b *book) login(user, password string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	p, ok := b.roles[user]
	return ok && p == password
}

// answer returns the driver of the plugin a ring of one node, and empty tables to all else.
func (b *book) answer(statement string, _ uint16) cqltest.Answer {
	b.mu.Lock()
	defer b.mu.Unlock()
	if m := made.FindStringSubmatch(statement); m != nil {
		b.roles[m[1]] = m[2]
	} else if m := dropped.FindStringSubmatch(statement); m != nil {
		delete(b.roles, m[1])
	}
	if !strings.Contains(statement, "system.local") {
		return cqltest.Answer{Columns: []cqltest.Column{{Name: "none", Type: cqltest.Int}}}
	}
	id, home := []byte("0123456789abcdef"), []byte{127, 0, 0, 1}
	return cqltest.Answer{Columns: []cqltest.Column{{Name: "data_center", Type: cqltest.Varchar},
		{Name: "rack", Type: cqltest.Varchar}, {Name: "host_id", Type: cqltest.UUID}, {Name: "schema_version", Type: cqltest.UUID},
		{Name: "rpc_address", Type: cqltest.Inet}, {Name: "broadcast_address", Type: cqltest.Inet},
		{Name: "release_version", Type: cqltest.Varchar}, {Name: "partitioner", Type: cqltest.Varchar}},
		Rows: [][][]byte{{[]byte("dc1"), []byte("r1"), id, id, home, home, []byte("5.0.8"), []byte("x.RandomPartitioner")}}}
}

func (b *book) lent() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(b.roles)), func(name string) bool { return !strings.HasPrefix(name, "v_") })
}

// TestALoginFromVaultForAnAgent has all but a Cassandra; TestLoginsOnARealCassandra has that too.
func TestALoginFromVaultForAnAgent(t *testing.T) {
	tier.Full(t)
	w := &world{t: t, dir: t.TempDir()}
	b := &book{roles: map[string]string{"cassandra": "cassandra"}}
	s := &cqltest.Server{Authenticator: "org.apache.cassandra.auth.PasswordAuthenticator", Login: b.login, Answer: b.answer}
	s.Start(t)
	w.lent = b.lent
	internode, err := port.Listen()
	w.must(err)
	t.Cleanup(func() { internode.Close() })
	at := netip.MustParseAddrPort(s.Address())
	w.node = &ring.Node{Name: "n1", Address: at.Addr(), Config: filepath.Join(w.dir, "cassandra.yaml"),
		Stores: filepath.Join(w.dir, "tls"), Nodetool: filepath.Join(w.dir, "nodetool")}
	// An agent that cannot list the ring takes its host for a busy one, and looks later.
	w.must(os.WriteFile(w.node.Nodetool,
		fmt.Appendf(nil, "#!/bin/sh\necho 'UN %s 1 KiB 1 100%% 30313233-3435-3637-3839-616263646566 r1'\n", at.Addr()), 0o755))
	w.must(os.WriteFile(w.node.Config,
		fmt.Appendf(nil, "cluster_name: logins\nlisten_address: %[1]s\nrpc_address: %[1]s\nstorage_port: %d\nnative_transport_port: %d\nauthenticator: PasswordAuthenticator\n",
			at.Addr(), netip.MustParseAddrPort(internode.Addr().String()).Port(), at.Port()), 0o600))
	w.controllers()
	w.engine(map[string]any{"hosts": at.Addr().String(), "port": at.Port()})
	w.invite()
	w.lives()
	w.static(func(statement string) error { b.answer(statement, 0); return nil })
}

// TestAClusterThatHangsCostsNoOtherUseOfVault: Vault answers for logins only when Cassandra does.
func TestAClusterThatHangsCostsNoOtherUseOfVault(t *testing.T) {
	tier.Full(t)
	w := &world{t: t, dir: t.TempDir(), vault: vaulttest.Start(t)}
	b := &book{roles: map[string]string{"cassandra": "cassandra"}}
	s := &cqltest.Server{Authenticator: "org.apache.cassandra.auth.PasswordAuthenticator", Login: b.login,
		Answer: func(q string, level uint16) cqltest.Answer {
			a := b.answer(q, level)
			if made.MatchString(q) {
				a.Late = 2 * time.Second
			}
			return a
		}}
	s.Start(t)
	at := netip.MustParseAddrPort(s.Address())
	w.engine(map[string]any{"hosts": at.Addr().String(), "port": at.Port()})
	token := filepath.Join(w.dir, "token")
	w.must(os.WriteFile(token, []byte(w.vault.RootToken), 0o600))
	cfg := vault.DefaultConfig()
	cfg.Address, cfg.CA, cfg.Timeout = w.vault.Address, w.vault.CA.Path(), time.Second
	cfg.Login = vault.Login{Method: "token", Secret: config.Reference("file:" + token)}
	cfg.CassandraLogins = []vault.CassandraLogin{{Cluster: "prod", Role: "database/creds/csm-prod"}}
	c, err := vault.New(cfg, clockwork.NewRealClock(), slog.New(slog.DiscardHandler))
	w.must(err)
	for range 4 {
		if _, err := c.LeaseLogin(t.Context(), "prod", ""); !fault.HasReason(err, vault.Failing) {
			t.Fatalf("a login of a Cassandra that hangs: %v", err)
		}
	}
	w.must(c.Ready(t.Context()))
}
