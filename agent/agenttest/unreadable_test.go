package agenttest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

func TestAnUnreadableConfigurationIsAnObstacleUntilItIsRepaired(t *testing.T) {
	t.Parallel()
	w, a, _ := ring(t)
	path := a.conf.Cassandra[0].Config
	good, err := os.ReadFile(path)
	must(t, err)
	must(t, os.WriteFile(path, []byte("a: [\n"), 0o600))
	w.await("an obstacle that names the file", func() bool {
		o := a.view().Obstacle
		return o != nil && strings.Contains(o.Message, path)
	})
	if n := a.view(); !n.Instance.Running || len(n.Stores) != 1 {
		t.Errorf("the node counts as stopped, or has lost its store: %+v", n)
	}
	must(t, os.WriteFile(path, good, 0o600))
	w.await("no obstacle", func() bool { return a.view().Obstacle == nil })
}

func TestTheAgentOutlivesAFileThatVanishesBetweenTwoStores(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := newHost(w, "n1", keystore.PKCS12)

	path := a.conf.Cassandra[0].Config
	data, err := os.ReadFile(path)
	must(t, err)
	internode, client, _ := strings.Cut(string(data), "client_encryption_options")
	for _, store := range []string{a.cass.Store.KeystorePath, a.cass.Store.TruststorePath} {
		client = strings.Replace(client, store, filepath.Join(filepath.Dir(store), "client-"+filepath.Base(store)), 1)
	}
	must(t, os.WriteFile(path, []byte(internode+"client_encryption_options"+client), 0o600))

	a.hook = func(op install.Op) error {
		if strings.Contains(op.Path, filepath.Base(a.cass.Store.KeystorePath)) {
			return os.RemoveAll(path)
		}
		return nil
	}
	a.start()

	w.await("a problem that names the file", func() bool {
		s, _, _ := nodestatus.ReadStatus(a.conf.Folder(a.conf.Cassandra[0])) // there is none at first
		return strings.Contains(s.Problem, path)
	})
}
