//go:build linux && components

package firstday

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestANewSystemSecuresTheNodeOfAnEndedTrial(t *testing.T) {
	fullOnly(t)
	m := newStockMachine(t, 1)
	m.secureStockCassandra("").exits(0)
	first := m.proved(m.ring.Nodes[0])
	password := m.savedPassword("admin")
	m.endTrial()

	m.startTrial("y")
	blocked := m.open("csm cluster secure dev --dry-run")
	m.open("rm " + blocked.await(`move these unused files away: (.*\.p12)`)).exits(0)
	m.eventually("sh -c 'csm cluster secure dev --dry-run && echo unblocked || true'", "unblocked")

	must(t, os.WriteFile(m.path("admin.txt"), []byte(password), 0o600))
	m.open("csm cluster secure dev --superuser admin --password-file admin.txt --yes").exits(0)

	if got := m.proved(m.ring.Nodes[0]); got == first {
		t.Errorf("certificate: got %s of the first trial, want a new one", got)
	}

	m.issueClientCertificate()
	_, err := m.logIn("admin", password)
	must(t, err)
}

// endTrial goes back, and deletes the state of both programs. It leaves all files in Cassandra's folder.
func (m *machine) endTrial() {
	m.open("csm migration rollback -c dev --reason done --wait --yes").exits(0)
	m.open("csm cluster secure dev --dry-run").exits(0) // its own stores are no obstacle

	for _, running := range []*terminal{m.agent, m.controller} {
		running.press(ctrlC)
		running.exits(0)
	}

	entries, err := os.ReadDir(m.home)
	must(m.t, err)
	for _, entry := range entries {
		path := filepath.Join(m.home, entry.Name())
		if path != m.ring.Nodes[0].Dir {
			must(m.t, os.RemoveAll(path))
		}
	}
}

func TestAStoppingControllerIsNotCalledRunning(t *testing.T) {
	fullOnly(t)
	m := newMachine(t, 1)
	controller := m.open("csm-controller dev")
	controller.await(printedJoin)

	// Regular checks look like a load balancer, for which the controller serves some seconds longer.
	for range 3 {
		time.Sleep(3 * time.Second)
		m.open("csm check quorum").exits(0)
	}
	controller.press(ctrlC)

	if got, want := m.open("csm-controller dev").exits(5), "is shutting down"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	controller.exits(0)
}
