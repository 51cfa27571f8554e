package hostcheck

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

func TestAStoreThatCassandraCouldNotLoadAgainIsFound(t *testing.T) {
	s := &cassandra.Store{Name: "node", Format: keystore.PKCS12, KeystorePath: filepath.Join(t.TempDir(), "keystore.p12"),
		KeystorePassword: []byte("secret")}
	if f := RestartFinding(s); f != nil {
		t.Errorf("an absent store: %v", f)
	}
	if err := os.WriteFile(s.KeystorePath, []byte("no keystore"), 0o600); err != nil {
		t.Fatal(err)
	}
	if f := RestartFinding(s); f == nil || f.Code != "restart-fails" || f.Remedy == "" {
		t.Errorf("%v", f)
	}
	if got := SpaceFindings(&cassandra.Instance{Stores: []*cassandra.Store{s}}); len(got) != 0 {
		t.Errorf("this disk is not full: %v", got)
	}
}
