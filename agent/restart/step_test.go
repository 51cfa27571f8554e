//go:build unix

package restart_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/selfcheck"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

func TestAPreparedNodeRestartsOnlyIfNothingHoldsIt(t *testing.T) {
	for name, hold := range map[string]func(*node){
		"no leave":          func(n *node) { n.view.Target.RestartUntil = nil },
		"no hook":           func(n *node) { n.runner.Site.Hook = "" },
		"the HOLD file":     func(n *node) { n.view.Held = errors.New("held") },
		"a port is closed":  func(n *node) { n.view.Up = false },
		"no self-check yet": func(n *node) { n.view.Check = func() {} },
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, head, "")
			n.firstPass()
			n.expect("READY", "")

			n.giveLeave()
			hold(n)
			n.expect("READY", "")
		})
	}
}

func TestARestartThatCannotBeRecordedIsNotMade(t *testing.T) {
	n := newNode(t, head, "")
	n.firstPass()
	n.expect("READY", "")

	n.runner.Dir = filepath.Join(n.Config, "no folder")
	n.giveLeave()
	n.expect("FAILED", "cannot write the agent's state folder")
}

func TestAStepOutlastsAnAgentWithoutAController(t *testing.T) {
	n := newNode(t, head, "")
	n.firstPass()
	n.expect("READY", "")

	n.view.Target, n.view.Informed = nil, false
	n.expect("READY", "")
}

func TestARestartThatHasBegunOutlastsItsTarget(t *testing.T) {
	n := newNode(t, head, "")
	n.firstPass()
	n.restartNow()

	n.view.Target = nil
	n.startCassandra("")
	n.expect("RESTARTING", "not running")

	n.wait(2 * time.Minute)
	n.expect("RESTORING", "")
	n.endHook()
	n.expect("RESTORING", "")
}

func TestANodeWithTheWantedSettingsIsDoneOnlyIfItIsUpAndNotForced(t *testing.T) {
	for name, c := range map[string]struct {
		up, force bool
		phase     string
	}{
		"up":     {true, false, "DONE"},
		"down":   {false, false, "READY"},
		"forced": {true, true, "READY"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, head, "")
			n.view.Target = &agentv1.MigrationTarget{Step: 1, Settings: n.look().Settings().Proto(), Force: c.force}
			n.view.Up = c.up
			n.expect(c.phase, "")
		})
	}
}

func TestAnEditIsUndoneIfItsStoresDoNotFollow(t *testing.T) {
	n := newNode(t, head, "")
	n.firstPass()
	n.view.Stores = "no store yet"
	n.expect("INSTALLING", "")

	n.wait(2 * time.Minute)
	n.view.Up = false
	n.expect("FAILED", "not installed in time: no store yet")
	n.expectYAML(head)
}

func TestAPlainRestartNeverLoadsAFileThatIsNotUnderstood(t *testing.T) {
	n := newNode(t, head, "")
	n.view.Target = &agentv1.MigrationTarget{Step: 1, Force: true}
	n.writeYAML(head + unknownMode)

	n.giveLeave()
	n.expect("FAILED", "was not restarted")
}

func TestNothingIsDecidedWhileTheHookRuns(t *testing.T) {
	n := newNode(t, head, `read line < "$0.pipe"`)
	release := n.pipe(n.Hook + ".pipe")
	n.firstPass()
	n.giveLeave()
	n.expect("RESTARTING", "")

	n.startCassandra("2")
	n.expect("RESTARTING", "the hook runs")

	n.must(os.Rename(n.Config, n.Config+".away"))
	if n.runner.CheckWrite(t.Context(), n.view.Now) {
		t.Error("got a request to the helper, want none while it runs the hook")
	}

	release()
	n.endHook()
}

func TestANodeThatRunsWithOtherSettingsIsNotBack(t *testing.T) {
	for name, c := range map[string]struct {
		want          func(*nodeconfig.Settings)
		before        func(*node)
		phase, detail string
	}{
		"another cassandra.yaml": {func(*nodeconfig.Settings) {}, func(n *node) { n.writeYAML(head) }, "FAILED", "another program changed"},
		"other options":          {func(s *nodeconfig.Settings) { s.JVM.PostQuantum = true }, func(*node) {}, "RESTORING", "without the options"},
	} {
		t.Run(name, func(t *testing.T) {
			n := nodeWithScript(t, packagedScript, localJMX)
			want := n.look().Settings().After(nodeconfig.Accept, false)
			c.want(&want)
			n.view.Target = &agentv1.MigrationTarget{Step: 1, Settings: want.Proto()}
			n.restartNow()

			c.before(n)
			n.startCassandra("2")
			if n.expect(c.phase, c.detail); c.phase == "RESTORING" {
				n.endHook()
			}
			if got := n.script(); got != packagedScript {
				t.Errorf("cassandra-env.sh: got %q, want the first script", got)
			}
		})
	}
}

func TestAStoppedCassandraHasNoRunningSettings(t *testing.T) {
	n := newNode(t, head, "")
	n.startCassandra("")

	if got := n.runner.Facts().Running; got != nil {
		t.Errorf("got %v, want none", got)
	}
}

func TestOnlyANewCheckOfTheNewProcessCounts(t *testing.T) {
	for name, spoil := range map[string]func(*selfcheck.Report){
		"another process": func(r *selfcheck.Report) { r.Process = "1" },
		"an old check":    func(r *selfcheck.Report) { r.Time = r.Time.Add(-time.Minute) },
	} {
		t.Run(name, func(t *testing.T) {
			n := restartedAfter(t, nil, reachesItself)
			n.view.Alone = true

			n.checked(time.Second, nil, reachesItself)
			spoil(&n.view.Checked)
			n.expect("RESTARTING", "checking")
		})
	}
}

func TestACheckOfAnEarlierProcessIsNoBaseline(t *testing.T) {
	n := checkedNode(t, true)
	n.startCassandra("2")
	n.expect("READY", "")

	n.restartChecked("3", missesItself, answersQuery)
	n.expectAfterChecks(missesItself, "DONE", "")
}

func TestANodeThatClosesAPortIsCheckedAgain(t *testing.T) {
	n := restartedAfter(t, nil, reachesItself)
	n.view.Up = false
	n.expect("RESTARTING", "does not listen")

	n.view.Up, n.view.Isolated = true, func() string { return "alone" }
	n.expect("RESTARTING", "alone")
}

func TestAnotherReleaseExcusesOnlyTheSchema(t *testing.T) {
	n := restartedAfter(t, nil, reachesItself)
	n.process.Version = "5.0.8"

	n.checked(time.Second, nil, missesItself)
	n.expect("RESTARTING", "cannot reach itself")
}

func TestUnlistedClientsGetTheirTimeAlsoAfterTheTimeLimit(t *testing.T) {
	n := restartedAfter(t, nil, reachesItself)

	n.checked(11*time.Minute, nil, reachesItself)
	n.expect("RESTARTING", "cannot list the clients")

	n.checked(70*time.Second, nil, reachesItself)
	n.expect("DONE", "")
}

func TestAMissingProcessFailsAStepOnlyAfterAHook(t *testing.T) {
	n := stoppedNode(t, "")
	n.pass(3, "")
	n.expect("RESTORING", "no Cassandra runs 1m0s after the hook")
	n.endHook()

	n.pass(3, "")
	n.expect("FAILED", "does not start with it either")

	n = checkedNode(t, true)
	n.runner.Site.Hook, n.view.LogFile = "", filepath.Join(n.dir, "system.log")
	n.expect("READY", "")
	n.startCassandra("")
	n.pass(5, "")
	n.expect("RESTARTING", "not running")
}

func TestANodeThatStopsByItselfKeepsItsNewFile(t *testing.T) {
	n := checkedNode(t, true)
	n.expect("READY", "")
	edited := n.yaml()

	n.startCassandra("")
	n.view.Now = n.view.Now.Add(48 * time.Hour)
	n.expect("READY", "")
	n.view.Now = n.view.Now.Add(48 * time.Hour)
	n.expect("READY", "")

	if got := n.yaml(); got != edited || n.hookCalls() != 0 {
		t.Errorf("after four days: got %d calls of the hook and the file\n%s\nwant none and\n%s", n.hookCalls(), got, edited)
	}

	n.startCassandra("second")
	n.expectAfterChecks(reachesItself, "DONE", "")
}

func TestAQuotedErrorHasNoStorePassword(t *testing.T) {
	n := stoppedNode(t, "exit 1")
	secret := string(n.look().Stores[0].KeystorePassword)
	n.log("system.log", "ERROR [main] 2026-01-01 A.java:1 - bad line: keystore_password: "+secret+"\n")

	n.expect("RESTORING", "bad line: keystore_password: ***")
	n.endHook()
}

func TestARestoreNeedsThePermissionAndAnEditToUndo(t *testing.T) {
	for name, prepare := range map[string]func(*node){
		"the operator edits": func(n *node) {
			n.runner.Site.ManageYAML = false
			n.firstPass()
			n.editByHand()
		},
		"no other settings": func(n *node) {
			n.view.Target = &agentv1.MigrationTarget{Step: 1, Settings: n.look().Settings().Proto(), Force: true}
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, head, "exit 1")
			prepare(n)
			before := n.yaml()
			n.restartNow()

			n.expect("FAILED", "")
			if got := n.runner.Facts().Detail; strings.Contains(got, "cassandra.yaml") {
				t.Errorf("got %q, want no restore", got)
			}
			n.expectYAML(before)
		})
	}
}

func TestAFailedRestoreIsReportedAndStartsNothing(t *testing.T) {
	n := stoppedNode(t, "exit 1")
	n.must(os.Remove(n.Config + ".csm-previous"))

	n.expect("FAILED", "Restoring cassandra.yaml failed")
}

func TestARestoredNodeThatIsUpKeepsItsFile(t *testing.T) {
	n := downAfterRestore(t, tuning)
	n.process.ID, n.process.Started, n.view.Up = "2", time.Now().Add(-time.Hour), true
	n.expect("RESTORING", "") // its settings are unknown

	n.wait(3 * time.Minute)
	n.expect("FAILED", "has not come back with it")
	n.expectCopies()
}

func TestASupervisorsRestartsAreNoProgress(t *testing.T) {
	n := stoppedNode(t, "", func(n *node) { n.view.LogFile = "" })
	n.launch("2")
	n.pass(10, "")

	n.launch("3")
	n.wait(time.Second)
	n.expect("RESTORING", notListened)
	n.endHook()
}

func TestAHookThatFailsWithANodeThatHangsIsNotWaitedFor(t *testing.T) {
	n := stoppedNode(t, "exit 1")
	n.launch("2")
	n.pass(6, "")

	n.expect("RESTORING", "the hook hook failed")
	n.endHook()
}
