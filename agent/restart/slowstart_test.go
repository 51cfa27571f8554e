//go:build unix

package restart_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

const (
	opening     = "INFO  [SSTableBatchOpen:1] 2026-01-01 SSTableReader.java:1 - Opening nb-1-big\n"
	leftAlone   = "Cassandra is still starting after 10m0s, so the agent leaves it alone"
	notListened = "not back within 10m0s: Cassandra does not listen"
)

func (n *node) log(file, line string) {
	f, err := os.OpenFile(filepath.Join(n.dir, file), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	n.must(err)
	_, err = f.WriteString(line)
	n.must(err, f.Close())
}

// launch starts a Cassandra that has no port yet.
func (n *node) launch(process string) {
	n.startCassandra(process)
	n.view.Up = false
}

// pass runs the main loop once a minute. Before each turn, Cassandra writes a line to the log, unless that is "".
func (n *node) pass(minutes int, log string) {
	for range minutes {
		n.wait(time.Minute)
		if log != "" {
			n.log(log, opening)
		}
		n.runner.Advance(n.t.Context(), n.view)
	}
}

// stoppedNode returns a node whose hook has ended, and whose new Cassandra has not appeared. The agent has not seen that end yet.
func stoppedNode(t *testing.T, hook string, change ...func(*node)) *node {
	n := checkedNode(t, true)
	n.view.LogFile = filepath.Join(n.dir, "system.log")
	n.writeBeside("hook", "#!/bin/sh\necho >> \"$0.calls\"\n"+hook)
	for _, c := range change {
		c(n)
	}

	n.restartChecked("", reachesItself)
	return n
}

func slowNode(t *testing.T, change ...func(*node)) *node {
	n := stoppedNode(t, "", change...)
	n.launch("2")
	n.pass(11, "system.log")
	n.expect("FAILED", leftAlone)
	return n
}

func TestASlowStartIsLeftAloneAndCheckedAfterResume(t *testing.T) {
	for name, change := range map[string]func(*node){
		"new settings":    func(*node) {},
		"a plain restart": func(n *node) { n.view.Target = &agentv1.MigrationTarget{Step: 1, Force: true} },
	} {
		t.Run(name, func(t *testing.T) {
			n := slowNode(t, change)

			n.resume()
			n.giveLeave()
			n.expect("RESTARTING", "does not listen")
			n.pass(11, "system.log")
			n.expect("FAILED", leftAlone)

			n.view.Up = true
			n.resume()
			n.giveLeave()
			n.expectAfterChecks(reachesItself, "DONE", "")
			n.expectHookCalls(1)
		})
	}
}

func TestASlowNodeThatFailsItsChecksGetsItsOldFile(t *testing.T) {
	n := slowNode(t)
	n.view.Up = true
	n.checked(time.Second, nil, missesItself)
	n.expect("FAILED", leftAlone)

	n.resume()
	n.expectAfterChecks(missesItself, "RESTORING", "cannot reach itself")
	n.endHook()
	n.expectYAML(head)
}

func TestASlowNodeThatTheOperatorStopsGetsItsOldFile(t *testing.T) {
	n := slowNode(t)
	n.startCassandra("")

	n.resume()
	n.expect("RESTARTING", "not running")
	n.wait(time.Minute)
	n.expect("RESTORING", "exited during its start")
	n.endHook()
	n.expectYAML(head)
}

func TestASlowNodeThatTheOperatorRestartsIsLeftAloneToo(t *testing.T) {
	n := slowNode(t)
	n.launch("3")

	n.resume()
	n.expect("RESTARTING", "does not listen")
	n.pass(6, "")
	n.launch("4")
	n.pass(5, "")
	n.expect("FAILED", leftAlone)
}

func TestASlowNodeWhoseFileIsRevertedGetsANewStep(t *testing.T) {
	n := slowNode(t)
	n.writeYAML(head)

	n.resume()
	n.expect("READY", "")
}

func TestWhatCountsAsStillStarting(t *testing.T) {
	for name, c := range map[string]struct {
		start         func(n *node)
		phase, detail string
	}{
		"only debug.log advances": {func(n *node) {
			n.launch("2")
			n.pass(10, "debug.log")
		}, "FAILED", leftAlone},
		"a late process without a log": {func(n *node) {
			n.launch("1")
			n.pass(9, "")
			n.launch("2")
			n.pass(1, "")
		}, "FAILED", leftAlone},
		"the log has stopped": {func(n *node) {
			n.launch("2")
			n.pass(5, "system.log")
			n.pass(5, "")
		}, "RESTORING", notListened},
		"a fatal error": {func(n *node) {
			n.launch("2")
			n.log("system.log", "ERROR [main] 2026-01-01 CassandraDaemon.java:887 - Exception encountered during startup\n")
			n.pass(10, "system.log")
		}, "RESTORING", notListened},
		"the previous process": {func(n *node) {
			n.launch("1")
			n.pass(10, "system.log")
		}, "RESTORING", "the previous Cassandra process still runs"},
	} {
		t.Run(name, func(t *testing.T) {
			n := stoppedNode(t, "")
			c.start(n)

			n.wait(time.Second)
			if n.expect(c.phase, c.detail); c.phase == "RESTORING" {
				n.endHook()
			}
		})
	}
}

func TestAForkAtTheTimeLimitIsNoDeath(t *testing.T) {
	n := stoppedNode(t, "")
	n.launch("2")
	n.pass(10, "system.log")

	n.wait(time.Second)
	n.launch("")
	n.expect("RESTARTING", "not running")
	n.launch("2")
	n.expect("FAILED", leftAlone)
}

func TestANodeThatIsUpJustInTimeGetsItsChecks(t *testing.T) {
	n := stoppedNode(t, "")
	n.launch("2")
	n.pass(10, "system.log")

	n.view.Up = true
	n.wait(time.Second)
	n.expectAfterChecks(reachesItself, "DONE", "")
}

func TestAHookThatGivesUpDoesNotStopASlowStart(t *testing.T) {
	n := stoppedNode(t, "echo no port yet; exit 1")
	n.launch("2")
	n.pass(3, "system.log")
	n.startAgent()

	n.view.Up = true
	n.expectAfterChecks(reachesItself, "FAILED", "no port yet. Cassandra has come back all the same")

	n.wait(time.Minute)
	n.resume()
	n.expectAfterChecks(reachesItself, "DONE", "")
	n.expectHookCalls(1)
}

func TestAFailedHookIsNamedIfItsCassandraDiesLater(t *testing.T) {
	n := stoppedNode(t, "echo no port yet; exit 1")
	n.launch("2")
	n.pass(3, "system.log")

	n.launch("")
	n.wait(3 * time.Second)
	n.expect("RESTORING", "no port yet")
	n.endHook()
}

func TestASlowStartWithTheRestoredFileIsLeftAlone(t *testing.T) {
	n := downAfterRestore(t, tuning)
	n.wait(2 * time.Minute)
	n.launch("2")

	n.expect("FAILED", "and Cassandra is still starting with it")
	n.expectCopies()
	n.expectHookCalls(2)
}
