//go:build linux

package firstday

import (
	"crypto/x509"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/manual"
)

// Lines of the programs that a user copies or answers.
const (
	printedJoin   = `^  (\S*csm-agent join .*)\n`
	printedExport = `^  (csm ca export .*)\n`
	question      = `type "dev" to go on: `
	agentRuns     = `the agent runs in this terminal`
)

// readmeCommands returns the three commands of the trial, and the renewal that follows them.
func readmeCommands(t *testing.T) (dev, join, adopt, renew string) {
	t.Helper()
	var commands []string
	for _, block := range manual.Read(t, "../README.md").Section(t, "Try it on your own Cassandra").Blocks("sh") {
		for line := range strings.Lines(block.Text) {
			command, _, _ := strings.Cut(line, " #")
			commands = append(commands, strings.TrimSpace(command))
		}
	}
	if len(commands) != 4 {
		t.Fatalf("the README has these commands: %q", commands)
	}
	return commands[0], commands[1], commands[2], commands[3]
}

// startTrial runs the first two commands of the README.
func (m *machine) startTrial() (controller, agent *terminal) {
	m.t.Helper()
	dev, join, adopt, _ := readmeCommands(m.t)
	controller = m.open(dev)
	printed := controller.await(printedJoin)
	controller.await("/" + adopt + "$")
	if !strings.Contains(printed, "/"+strings.TrimSuffix(join, "…")) {
		m.t.Fatalf("the README shows %q, the controller prints %q", join, printed)
	}
	agent = m.open(printed)
	agent.await(agentRuns)
	return controller, agent
}

func TestThreeCommandsAdoptACassandraWithKeytoolStores(t *testing.T) {
	m := newMachine(t, 1)
	n := m.ring.Nodes[0]
	trusted := m.makeStores("Unknown")
	m.startCassandra()
	_, _, adopt, renew := readmeCommands(t)
	original := readStores(t, n.Keystore, n.Truststore)

	_, agent := m.startTrial()
	agent.await(`^keystore +` + filepath.Join(n.Dir, "conf", "keystore.jks") + `: CN=Unknown`)
	adopting := m.open(adopt)
	adopting.await(question)
	adopting.await(`also carries ` + n.Address.String())
	export := adopting.await(printedExport)
	onlyCSM := m.exportCA(export, x509.NewCertPool())
	load := m.startLoad(m.trust(trusted, filepath.Join(n.Dir, "csm-root.pem")))
	if readStores(t, n.Keystore, n.Truststore) != original {
		t.Fatal("the stores changed before the plan was confirmed")
	}
	adopting.press("dev\n")
	adopting.exits(0)
	adopted := m.served(n, onlyCSM, n.Address.String())

	m.open(renew).exits(0)
	must(t, load.Reconnect())
	renewed := m.served(n, onlyCSM, n.Address.String())
	if proved := m.proved(n); renewed == adopted || renewed != proved {
		t.Errorf("adopted %s, renewed %s, proved %s", adopted, renewed, proved)
	}
	m.noQueryFailed(load)

	if again := m.open(adopt).exits(0); !strings.Contains(again, "dev is managed") || strings.Contains(again, "Plan") {
		t.Errorf("a second run does not just say that the ring is managed:\n%s", again)
	}
}

func readStores(t *testing.T, files ...string) (all string) {
	t.Helper()
	for _, f := range files {
		data, err := os.ReadFile(f)
		must(t, err)
		all += string(data)
	}
	return all
}
