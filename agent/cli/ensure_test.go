package cli_test

import (
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra/cassandratest"
	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
)

func TestNothingButATornStoreKeepsCassandraFromStarting(t *testing.T) {
	for name, c := range map[string]struct {
		change func(host)
		says   string
		asked  int // the exit code without --before-start
	}{
		"all is well":              {func(host) {}, "", 0},
		"agent.yaml is latin-1":    {func(h host) { h.write(h.config, "# caf\xe9\n") }, "not UTF-8", 2},
		"agent.yaml has a typo":    {func(h host) { h.write(h.config, "casandra: []\n") }, "unknown key", 2},
		"agent.yaml names nothing": {func(h host) { h.write(h.config, "") }, "no Cassandra is configured", 2},
		"cassandra.yaml is gone":   {func(h host) { os.Remove(h.yaml) }, "no-cassandra-yaml", 4},
		"cassandra.yaml is broken": {func(h host) { h.write(h.yaml, "a: [") }, "bad-yaml", 2},
		"relative paths": {func(h host) {
			h.write(h.yaml, "listen_address: 127.0.0.1\nserver_encryption_options: {internode_encryption: all, keystore: conf/ks, keystore_password: x}\n")
		}, "work_dir", 10},
		"another CA's certificate that expired": {func(h host) { h.expired() }, "expired", 10},
		"a broken keystore of another tool":     {func(h host) { h.write(h.cassandra.Store.KeystorePath, "cut") }, "", 10},
		"no keystore yet":                       {func(h host) { os.Remove(h.cassandra.Store.KeystorePath) }, "store-absent", 10},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHost(t)
			c.change(h)
			if r := h.exits(0, h.run("ensure", "--before-start")); !strings.Contains(r.out, c.says) {
				t.Errorf("%s%s", r.out, r.err)
			}
			h.exits(c.asked, h.run("ensure"))
		})
	}
}

func (h host) expired() {
	ca := cassandratest.NewCA(h.t, "old")
	cassandratest.Write(h.t, h.cassandra.Store, ca.Leaf(func(c *x509.Certificate) {
		c.NotBefore, c.NotAfter = time.Now().Add(-48*time.Hour), time.Now().Add(-time.Hour)
	}), ca.Root)
}

func TestRelativePathsBeginWhereCassandraRuns(t *testing.T) {
	h := newHost(t)
	dir, ks := filepath.Split(h.cassandra.Store.KeystorePath)
	text, err := os.ReadFile(h.yaml)
	if err != nil {
		t.Fatal(err)
	}
	h.write(h.yaml, strings.ReplaceAll(string(text), dir, ""))
	configure := func(more string) {
		h.write(h.config, fmt.Sprintf("state_dir: %s\nhold_file: %s\ncassandra: [{config: %s, store_roots: [%s]%s}]\n",
			h.state, h.hold, h.yaml, dir, more))
	}
	knows := func(how string) {
		t.Helper()
		h.exits(0, h.run("ensure"))
		if r := h.run("inspect"); !strings.Contains(r.out, filepath.Join(dir, ks)) || strings.Contains(r.out, "relative-path") {
			t.Errorf("%s: %s", how, r.out)
		}
	}
	configure(", work_dir: " + dir)
	knows("by agent.yaml")
	configure("")
	h.exits(10, h.run("ensure"))
	h.runs(nodestatus.Status{WorkDir: dir})()
	knows("as the agent last saw it")
}
