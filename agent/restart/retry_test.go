//go:build unix

package restart_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/restart"
	"github.com/cassandra-security-manager/csm/agent/selfcheck"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// resume gives the node its target again as a new step. In between, the node has none for a while, and its agent restarts.
func (n *node) resume() {
	last := n.view.Target
	n.view.Target = &agentv1.MigrationTarget{}
	n.expect("UNSPECIFIED", "")

	n.startAgent()
	n.view.Target, n.view.Informed = nil, false
	n.expect("UNSPECIFIED", "")

	n.view.Target, n.view.Informed = &agentv1.MigrationTarget{Step: last.Step + 1, Settings: last.Settings, Force: last.Force}, true
}

func (n *node) editByHand() {
	n.must(n.EditFrom(n.t.Context(), restart.Recall{}, *nodeconfig.FromProto(n.view.Target.Settings), password))
}

// checkedNode has passed a self-check. Its agent edits cassandra.yaml only if manageYAML is true.
func checkedNode(t *testing.T, manageYAML bool) *node {
	n := newNode(t, head, "")
	n.Timeout, n.ManageYAML, n.view.Check, n.view.Alone = 10*time.Minute, manageYAML, func() {}, true
	n.startAgent()
	n.firstPass()

	n.checked(time.Second, nil, reachesItself)
	return n
}

// restartChecked takes a prepared node through its restart. These results are the last of the previous process.
func (n *node) restartChecked(process string, results ...selfcheck.Result) {
	n.t.Helper()
	n.wait(time.Second)
	n.giveLeave()
	n.expect("READY", "")

	n.checked(time.Second, nil, results...)
	n.restartNow()
	n.startCassandra(process)
}

// expectAfterChecks gives the node more than its minute to pass its checks.
func (n *node) expectAfterChecks(result selfcheck.Result, phase, detail string) {
	n.t.Helper()
	n.expect("RESTARTING", "")
	n.expect("RESTARTING", "")

	n.checked(61*time.Second, nil, result)
	n.expect(phase, detail)
}

// brokenByHand returns a node whose operator has edited the file, and that cannot reach itself since its restart.
func brokenByHand(t *testing.T) *node {
	n := checkedNode(t, false)
	n.editByHand()
	n.restartChecked("2", reachesItself)

	n.expectAfterChecks(missesItself, "FAILED", "cannot reach itself")
	n.expect("FAILED", "")
	return n
}

func TestResumeDoesNotPassANodeThatIsStillBroken(t *testing.T) {
	n := brokenByHand(t)

	for range 2 {
		n.resume()
		n.expectAfterChecks(missesItself, "FAILED", "cannot reach itself. To accept the node as it is, run `csm migration abort --reason ...`")
	}

	n.startCassandra("3")
	n.resume()
	n.expectAfterChecks(reachesItself, "DONE", "")
	n.expectHookCalls(1)
}

func TestResumeDoesNotPassANodeThatIsStillAlone(t *testing.T) {
	n := checkedNode(t, false)
	n.editByHand()
	n.restartChecked("2")
	n.view.Isolated = func() string { return "alone" }
	n.expectAfterChecks(reachesItself, "FAILED", "did not find its ring")

	n.resume()
	n.expectAfterChecks(reachesItself, "FAILED", "alone. To accept the node as it is")
}

func TestARetriedRestartMustBringBackWhatTheFirstOneLost(t *testing.T) {
	n := checkedNode(t, true)
	n.view.Target = &agentv1.MigrationTarget{Step: 1, Force: true}
	n.restartChecked("2", reachesItself)
	n.expectAfterChecks(missesItself, "FAILED", "cannot reach itself")

	n.resume()
	n.restartChecked("3", missesItself)
	n.expectAfterChecks(missesItself, "FAILED", "cannot reach itself")
}

func TestACheckThatHasPassedAgainIsNoLongerOwed(t *testing.T) {
	n := checkedNode(t, true)
	n.view.Target = &agentv1.MigrationTarget{Step: 1, Force: true}
	n.restartChecked("2", reachesItself)
	n.expectAfterChecks(missesItself, "FAILED", "cannot reach itself")
	n.checked(time.Second, nil, reachesItself)
	n.expect("FAILED", "")

	n.checked(time.Hour, nil, missesItself, answersQuery)
	n.resume()
	n.restartChecked("3", missesItself, answersQuery)
	n.expectAfterChecks(missesItself, "DONE", "")
}

func TestARollbackDoesNotWaitForWhatTheFailedStepLost(t *testing.T) {
	origin := *newNode(t, head, "").look().Settings()
	n := brokenByHand(t)

	n.resume()
	n.view.Target.Settings = origin.Proto()
	n.editByHand()
	n.restartChecked("3", missesItself, answersQuery)
	n.expectAfterChecks(missesItself, "DONE", "")
}

func TestTheEndOfTheMigrationAcceptsABrokenNode(t *testing.T) {
	n := brokenByHand(t)
	n.resume()
	next := n.view.Target
	if n.runner.IsIdle() {
		t.Error("before the abort: got an idle runner, want one that waits for the end")
	}

	n.view.Target = nil
	n.expect("UNSPECIFIED", "")

	n.startAgent()
	n.view.Target = next
	n.expect("DONE", "")
}

func TestARestartBeforeTheStepIsReadyIsChecked(t *testing.T) {
	n := checkedNode(t, false)
	n.expect("EDITING", "")

	n.editByHand()
	n.startCassandra("2")
	n.checked(time.Second, nil, missesItself)
	n.expectAfterChecks(missesItself, "FAILED", "cannot reach itself")
}

func TestAStepThatFailedUnderTheEarlierReleaseKeepsItsBaseline(t *testing.T) {
	n := checkedNode(t, true)
	const saved = `{"process":"0","loaded":null,"step":{"id":1,"phase":7,"force":true,"process":"0","hooked":true,"service":{"worked":["own-port"]}}}`
	n.must(os.WriteFile(filepath.Join(n.dir, "restart.json"), []byte(saved), 0o600))
	n.startAgent()

	n.view.Target = &agentv1.MigrationTarget{Step: 2, Force: true}
	n.checked(time.Second, nil, missesItself)
	n.restartChecked("2", missesItself)
	n.expectAfterChecks(missesItself, "FAILED", "cannot reach itself")
}

func TestOnlyTheNextStepInheritsABaseline(t *testing.T) {
	n := brokenByHand(t)
	n.resume()
	n.expectAfterChecks(reachesItself, "DONE", "")

	n.resume()
	n.expect("DONE", "")
}

func TestALostSchemaIsNotOwedByAnotherRelease(t *testing.T) {
	agrees, differs := selfcheck.Result{Name: selfcheck.Schema}, selfcheck.Result{Name: selfcheck.Schema, Failure: "another schema"}
	n := checkedNode(t, false)
	n.editByHand()
	n.restartChecked("2", agrees, reachesItself)
	n.expectAfterChecks(differs, "FAILED", "another schema")

	n.startCassandra("3")
	n.process.Version = "5.0.8"
	n.checked(time.Second, nil, differs)
	n.resume()
	n.expect("RESTARTING", "")
	n.expect("DONE", "")
}

func TestARetryWaitsForTheDriversThatTheFirstRestartLost(t *testing.T) {
	failsQuery := selfcheck.Result{Name: selfcheck.Query, Failure: "queries fail"}
	n := checkedNode(t, false)
	n.view.Alone = false
	n.editByHand()
	n.checked(time.Second, map[string]int{"10.0.0.9 (gocql)": 2}, answersQuery)
	n.expect("READY", "")

	n.startCassandra("2")
	n.expectAfterChecks(failsQuery, "FAILED", "queries fail")
	n.resume()
	n.expect("RESTARTING", "")

	n.checked(time.Second, map[string]int{}, answersQuery)
	n.expect("RESTARTING", "clients to reconnect: 10.0.0.9 (gocql)")
}
