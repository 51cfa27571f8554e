//go:build linux && components

package stores_test

import (
	"context"
	"crypto/x509"
	"io"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/cassandra/cassandratest"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/test/interop/stores"
)

// truststore makes a random truststore in a format and by a tool that people use. It holds all of cs, and perhaps more.
func (m *maker) truststore(r *rand.Rand, f keystore.Format, cs []*x509.Certificate) (data []byte, how string) {
	m.t.Helper()
	if f == keystore.PEM {
		return m.pemBundle(r, cs)
	}
	kind := []string{"PKCS12", "JKS"}[r.IntN(2)] // whatever store_type says
	if r.IntN(3) == 0 {
		data, err := keystore.EncodeTrustStore(keystore.Format(kind), cs, []byte(password))
		m.must(err)
		return data, "CSM " + kind
	}
	var commands [][]string
	for i, c := range cs {
		commands = append(commands, importing(strings.Repeat("A", i+1), m.pem(c)))
	}
	how = "keytool " + kind
	if r.IntN(2) == 0 {
		commands, how = append(commands, generating("client", "EC")), how+" with a key entry"
	}
	data = m.keytool(kind, password, commands...)
	if kind == "PKCS12" && r.IntN(2) == 0 {
		return indefinite(data), how + ", indefinite lengths"
	}
	return data, how
}

func (m *maker) pemBundle(r *rand.Rand, cs []*x509.Certificate) ([]byte, string) {
	var out strings.Builder
	how := "PEM"
	if r.IntN(2) == 0 {
		out.WriteString("\ufeff")
		how += " with a byte-order mark"
	}
	for _, c := range cs {
		block := string(certificate.EncodePEM(c))
		switch r.IntN(4) {
		case 0:
			block = strings.ReplaceAll(block, "\n", "\r\n")
		case 1:
			block = "# " + c.Subject.String() + "\n" + block + "\n\n"
		case 2:
			block = "\t\n" + block
		}
		out.WriteString(block)
	}
	return []byte(out.String()), how
}

// Whatever Cassandra trusts by a truststore it still trusts after CSM wrote there, and a shrink takes out what it names only.
func TestNoInstallTakesTrustAway(t *testing.T) {
	j := stores.Start(t)
	m := newMaker(t, j)
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	r := rand.New(rand.NewPCG(seed, 0))
	negative, err := keystore.DecodeTrustStore(keystore.PEM, m.read(m.selfSigned("-set_serial", "-5")), nil)
	m.must(err)
	for n := range 12 {
		f := []keystore.Format{keystore.PKCS12, keystore.JKS, keystore.PEM}[n%3]
		ring, ours, next := cassandratest.NewCA(t, "ring"), cassandratest.NewCA(t, "csm"), cassandratest.NewCA(t, "next")
		node := cassandratest.NewStore(t, f)
		if f != keystore.PEM {
			node.KeystorePassword, node.TruststorePassword = []byte(password), []byte(password)
		}
		cassandratest.Write(t, node, ring.Leaf(), ring.Root)
		cs := append([]*x509.Certificate{m.root, m.other, m.issuer, m.leaf, negative[0]}[r.IntN(5):], ring.Root)
		r.Shuffle(len(cs), func(a, b int) { cs[a], cs[b] = cs[b], cs[a] })
		data, how := m.truststore(r, f, cs)
		m.must(os.WriteFile(node.TruststorePath, data, 0o644))
		i, site := installer(t, node)
		seen := func() []string {
			s := j.Truststore(t, f, m.read(node.TruststorePath), node.TruststorePassword)
			if s.Refused != "" {
				t.Fatalf("%s as %s: %s", how, f, s.Refused)
			}
			return s.Anchors
		}
		before := seen()
		t.Logf("%s as %s: %d anchors", how, f, len(before))
		for _, step := range []struct {
			plan install.Plan
			want []*x509.Certificate
		}{
			{install.Plan{Generation: 1, Anchors: []*x509.Certificate{ours.Root}}, []*x509.Certificate{ours.Root}},
			{install.Plan{Generation: 2, Anchors: []*x509.Certificate{ours.Root, next.Root}}, []*x509.Certificate{ours.Root, next.Root}},
			{install.Plan{Generation: 3, Anchors: []*x509.Certificate{next.Root}, Shrink: true,
				Withdraw: [][32]byte{certificate.Fingerprint(ours.Root.Raw)}}, []*x509.Certificate{next.Root}},
		} {
			step.plan.Site = site
			if o, err := i.Run(t.Context(), step.plan); err != nil {
				t.Fatalf("%s as %s, generation %d: %v %v", how, f, step.plan.Generation, o.Result, err)
			}
			want := slices.Concat(before, stores.Fingerprints(step.want...))
			slices.Sort(want)
			if after := seen(); !slices.Equal(after, want) {
				t.Errorf("%s as %s, generation %d: Cassandra trusted %v and trusts %v, want %v", how, f,
					step.plan.Generation, before, after, want)
			}
		}
	}
}

// installer writes under a Cassandra that does not run.
func installer(t *testing.T, s *cassandra.Store) (*install.Installer, install.Site) {
	t.Helper()
	node := cassandratest.Start(t, s)
	node.Stop()
	dir := t.TempDir()
	i, err := install.New(install.Options{StateDir: filepath.Join(dir, "state"), Hold: filepath.Join(dir, "HOLD"), Reloader: node,
		Detect: func(context.Context, *cassandra.Instance) cassandra.Presence { return cassandra.Presence{} },
		Logger: slog.New(slog.NewTextHandler(io.Discard, nil))})
	if err != nil {
		t.Fatal(err)
	}
	return i, install.Site{Instance: node.Instance(), Store: s}
}
