//go:build linux && components

package firstday

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/shared/fault"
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
func readmeCommands(t *testing.T) (dev, join, secure, renew string) {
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

// startTrial runs the first two commands of the README. allow answers the question that join asks without TLS.
func (m *machine) startTrial(allow string) (controller, agent *terminal) {
	m.t.Helper()
	dev, join, secure, _ := readmeCommands(m.t)
	controller = m.open(dev)
	printed := controller.await(printedJoin)
	controller.await("/" + secure + "$")
	if !strings.Contains(printed, "/"+strings.TrimSuffix(join, "…")) {
		m.t.Fatalf("the README shows %q, the controller prints %q", join, printed)
	}
	agent = m.open(printed)
	if allow != "" {
		agent.await(`Allow that on this host\? `)
		agent.press(allow + "\n")
	}
	agent.await(agentRuns)
	m.controller, m.agent = controller, agent
	return controller, agent
}

// secureStockCassandra runs the README's three commands, and returns the terminal of the last one.
func (m *machine) secureStockCassandra(flags string) *terminal {
	m.startCassandra()
	return m.secureRunningCassandra(flags)
}

func (m *machine) secureRunningCassandra(flags string) *terminal {
	n := m.ring.Nodes[0]
	m.t.Cleanup(func() { // a Cassandra that the agent has restarted is no child of the test
		if inst, _, err := (cassandra.Options{}).Read(n.Config); err == nil && inst.Process.PID != 0 {
			_ = syscall.Kill(inst.Process.PID, syscall.SIGKILL)
		}
	})
	original := readStores(m.t, n.Config)
	m.startTrial("y")
	_, _, secure, _ := readmeCommands(m.t)
	securing := m.open(secure + flags)
	word := securing.await(`type "(\w+)" to go on: `)
	m.open("csm status").exits(0)
	if readStores(m.t, n.Config) != original {
		m.t.Fatal("cassandra.yaml changed before the plan was confirmed")
	}
	securing.press(word + "\n")
	return securing
}

func TestThreeCommandsSecureAStockCassandra(t *testing.T) {
	m := newStockMachine(t, 1)
	n := m.ring.Nodes[0]
	if out := m.secureStockCassandra("").exits(0); strings.Count(out, "every node refused") != 9 {
		t.Errorf("the command ends without nine proofs:\n%s", out)
	}
	first := m.proved(n)
	_, _, _, renew := readmeCommands(t)
	m.open(renew).exits(0)
	m.agentFindsNothingWrong()
	m.issueClientCertificate()
	c, err := m.logIn("admin", m.savedPassword("admin"))
	must(t, err)
	if served := fmt.Sprintf("%x", sha256.Sum256(c.Leaf)); served == first || served != m.proved(n) {
		t.Errorf("first %s, now served %s, proved %s", first, served, m.proved(n))
	}
	if _, err := m.logIn("cassandra", "cassandra"); !fault.HasReason(err, "cql-login-refused") {
		t.Errorf("the default password: %v", err)
	}
	m.eventually("csm audit search --action cassandra.login -o json", "cql:cassandra")
	m.open("csm backup create --wait").exits(0) // what the doctor recommends
}

// agentFindsNothingWrong runs the commands whose exit codes the scripts on a node rely on.
func (m *machine) agentFindsNothingWrong() {
	m.t.Helper()

	// The agent reports a move to the controller before it writes its own status.
	m.until("the agent's status", func() bool { return !strings.Contains(m.open("csm-agent status").exits(0), "  install") })

	for _, command := range []string{"ensure", "ensure --fatal-only", "ensure --before-start", "status", "plan", "inspect", "probe"} {
		m.open("csm-agent " + command).exits(0)
	}
}
