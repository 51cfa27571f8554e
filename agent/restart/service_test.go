//go:build unix

package restart_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/restart"
	"github.com/cassandra-security-manager/csm/agent/selfcheck"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/authreads"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

var (
	reachesItself = selfcheck.Result{Name: selfcheck.OwnPort}
	missesItself  = selfcheck.Result{Name: selfcheck.OwnPort, Failure: "Cassandra cannot reach itself"}
	answersQuery  = selfcheck.Result{Name: selfcheck.Query}
)

// checked lets time pass, and delivers a self-check of the present process.
func (n *node) checked(after time.Duration, clients map[string]int, results ...selfcheck.Result) {
	n.view.Now = n.view.Now.Add(after)
	n.view.Checked = selfcheck.Report{Process: n.process.ID, Time: n.view.Now, Results: results, Clients: clients}
}

// restartedAfter returns a node that has just restarted, and whose previous process had these clients and results.
func restartedAfter(t *testing.T, clients map[string]int, results ...selfcheck.Result) *node {
	n := newNode(t, head, "")
	n.Timeout, n.view.Check, n.view.LogFile = 10*time.Minute, func() {}, filepath.Join(n.dir, "system.log")
	n.startAgent()
	n.firstPass()
	n.giveLeave()
	n.expect("READY", "")

	n.checked(time.Second, clients, results...)
	n.expect("RESTARTING", "")
	n.endHook()
	n.startCassandra("2")
	n.expect("RESTARTING", "checking that Cassandra does its job")
	return n
}

func TestWhatARestartBreaksHaltsTheStepWithItsCause(t *testing.T) {
	n := restartedAfter(t, nil, reachesItself)
	n.must(os.WriteFile(n.view.LogFile, []byte("ERROR [Messaging-EventLoop-3-1] 2026 Initiator.java:432 - Failed to handshake with peer db1:7000\n"+
		"javax.net.ssl.SSLHandshakeException: General OpenSslEngine problem\n\tat io.netty\n"+
		"Caused by: java.security.cert.CertificateException: No subject alternative DNS name matching db1 found.\n"), 0o600))

	n.startAgent()
	n.checked(time.Second, nil, missesItself)
	n.expect("RESTARTING", "cannot reach itself")

	n.checked(61*time.Second, nil, missesItself)
	n.expect("RESTORING", "since its restart, Cassandra cannot reach itself. Cassandra logged: Failed to handshake with peer db1:7000: "+
		"CertificateException: No subject alternative DNS name matching db1")
	n.endHook()

	if got := n.yaml(); got != head {
		t.Errorf("cassandra.yaml: got %q, want %q", got, head)
	}
}

func TestWhatFailedBeforeARestartHaltsNothing(t *testing.T) {
	n := restartedAfter(t, nil, missesItself, answersQuery)

	n.checked(time.Second, map[string]int{}, missesItself, answersQuery)
	n.expect("DONE", "")
}

func TestAnotherReleaseMayHaveAnotherSchema(t *testing.T) {
	n := restartedAfter(t, nil, selfcheck.Result{Name: selfcheck.Schema}, answersQuery)
	differs := selfcheck.Result{Name: selfcheck.Schema, Failure: "another schema"}

	n.checked(time.Second, nil, differs)
	n.expect("RESTARTING", "another schema")

	n.process.Version = "5.0.8"
	n.checked(time.Second, nil, differs)
	n.expect("DONE", "")
}

func TestACheckThatCannotBeMadeWaitsForTheWholeTimeout(t *testing.T) {
	n := restartedAfter(t, nil, reachesItself)
	untried := selfcheck.Result{Name: selfcheck.OwnPort, Failure: "JMX is away", Untried: true}

	n.checked(5*time.Minute, nil, untried)
	n.expect("RESTARTING", "JMX is away")

	n.checked(6*time.Minute, nil, untried)
	n.expect("RESTORING", "not back within 10m0s: JMX is away")
	n.endHook()
}

func TestTheNextRestartWaitsForTheDrivers(t *testing.T) {
	driver := map[string]int{"10.0.0.9 (gocql)": 2}

	for name, c := range map[string]struct {
		after   time.Duration
		clients map[string]int
	}{
		"it comes back":   {5 * time.Second, driver},
		"it has finished": {70 * time.Second, map[string]int{}},
	} {
		t.Run(name, func(t *testing.T) {
			n := restartedAfter(t, driver, answersQuery)
			n.checked(time.Second, map[string]int{}, answersQuery)
			n.expect("RESTARTING", "clients to reconnect: 10.0.0.9 (gocql)")

			n.checked(c.after, c.clients, answersQuery)
			n.expect("DONE", "")
		})
	}
}

func TestASingleNodeWaitsForTheDriversThatItCanList(t *testing.T) {
	n := restartedAfter(t, map[string]int{"127.0.0.1 (cqlsh)": 2}, answersQuery)
	n.view.Alone = true

	n.checked(time.Second, map[string]int{}, answersQuery)
	n.expect("RESTARTING", "clients to reconnect: 127.0.0.1 (cqlsh)")

	n.checked(time.Second, nil, answersQuery)
	n.expect("DONE", "")
}

func TestHostNamesAreTriedBeforeCassandraVerifiesThem(t *testing.T) {
	n := newNode(t, "listen_address: localhost\n", "")
	n.view.Check = func() {}
	n.view.Target = &agentv1.MigrationTarget{Step: 7, Settings: new(n.look().Settings().After(nodeconfig.Encrypt, true)).Proto()}
	n.giveLeave()
	n.expect("INSTALLING", "trying the host names")

	n.checked(time.Second, nil, selfcheck.Result{Name: selfcheck.HostNames, Failure: "it lacks localhost"})
	n.expect("INSTALLING", "it lacks localhost; run `csm cluster keep-names`")

	n.checked(time.Second, nil, selfcheck.Result{Name: selfcheck.HostNames})
	n.expect("RESTARTING", "")
	n.endHook()
}

func TestTheLevelOfLoginsChangesOnlyBetweenCSMsOwnValues(t *testing.T) {
	n := newNode(t, head, "")
	edit := func(level string) error {
		want := *n.look().Settings()
		want.AuthReads = level
		return n.EditFrom(t.Context(), restart.Recall{}, want, password)
	}

	n.must(edit(authreads.OneReplica), edit(""))
	if got := n.yaml(); !strings.Contains(got, "auth_read_consistency_level: LOCAL_ONE") {
		t.Errorf("after a controller that knows no level: got %q, want LOCAL_ONE", got)
	}
	if err := edit("ANY"); err == nil {
		t.Error("the level ANY: got no error, want a refusal")
	}

	n.must(edit(authreads.Default))
	if got := n.yaml(); got != head {
		t.Errorf("after the way back: got %q, want %q", got, head)
	}
}
