package observe

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/cassandra/cassandratest"
	"github.com/cassandra-security-manager/csm/agent/procfs"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

func TestPortsAreTriedOnceForEachStartWithoutSeeingTheProcess(t *testing.T) {
	ca, store := cassandratest.NewCA(t, "a"), cassandratest.NewStore(t, keystore.PEM)
	leaf := ca.Leaf()
	cassandratest.Write(t, store, leaf, ca.Root)
	server := cassandratest.Start(t, store)
	n := Node{Instance: server.Instance(), File: filepath.Join(t.TempDir(), "saved"),
		Certificate: func(agentv1.PortKind) *tls.Certificate { return leaf.TLS() }}
	now := time.Now()
	refusals := func() int {
		before := server.LoggedErrors()
		now = now.Add(48 * time.Hour)
		r, err := n.Examine(t.Context(), now)
		if err != nil || len(r.Facts.Ports) != 2 || r.Facts.Uid == nil || int(*r.Facts.Uid) != os.Getuid() {
			t.Fatal(r.Facts, err)
		}
		for _, p := range r.Facts.Ports {
			if got := probe.Unpack(p.Result); got.Encryption != probe.TLS || !got.Exhaustive || len(p.ChainSha256) != 2 {
				t.Errorf("%s: %+v with %d certificates", p.Address, got, len(p.ChainSha256))
			}
		}
		return server.LoggedErrors() - before
	}
	if first, second := refusals(), refusals(); first == 0 || second != 0 {
		t.Errorf("%d refusals, then %d", first, second)
	}
	server.Stop()
	if server.Restart(t); refusals() == 0 {
		t.Error("the result outlived a restart")
	}
}

func TestOnlyAFileOlderThanTheProcessShowsItsSettings(t *testing.T) {
	path := filepath.Join(t.TempDir(), "cassandra.yaml")
	write := func(text string) *cassandra.Instance {
		if os.WriteFile(path, []byte("listen_address: 127.0.0.1\n"+text), 0o600) != nil || os.Chtimes(path, time.Time{}, time.Unix(1, 0)) != nil {
			t.Fatal("failed to write the file")
		}
		i, _, err := cassandra.Read(path)
		if err != nil {
			t.Fatal(err)
		}
		return i
	}
	var s saved
	n := Node{Instance: write(""), Runtime: &agentv1.RuntimeFacts{StartTime: timestamppb.New(time.Now().Add(-time.Hour))}}
	if n.readSettings(t.Context(), &s); s.Settings != nil {
		t.Errorf("a newer file gave %v", s.Settings)
	}
	n.Runtime.StartTime = timestamppb.New(time.Now().Add(time.Hour))
	n.readSettings(t.Context(), &s)
	r := Result{settings: s.Settings}
	if f := r.RestartPending(write("authorizer: org.apache.cassandra.auth.AllowAllAuthorizer")); f != nil {
		t.Errorf("the default, written out: %v", f)
	}
	if f := r.RestartPending(write("authorizer: {class_name: CassandraAuthorizer}")); !strings.HasSuffix(f.GetMessage(), "in authorizer") {
		t.Errorf("a changed authorizer: %v", f)
	}
}

func TestThePrivilegesOfAnAccount(t *testing.T) {
	for status, want := range map[string][]string{
		"Uid: 5432 5432\nGid: 5432 5432\nCapPrm: 4000":              nil,
		"Uid: 5432 5432\nGid: 5432 5432\nGroups: 0\nCapPrm: 200000": {"group root", "capabilities"},
		"Uid: 0 0\nGid: 0 0\nCapPrm: 0":                             {"user root", "group root"},
	} {
		if got := accountOf(procfs.ParseStatus(status)).Privileges; !slices.Equal(got, want) {
			t.Errorf("%q: %v", status, got)
		}
	}
}
