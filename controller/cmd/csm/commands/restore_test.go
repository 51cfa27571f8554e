//go:build components

package commands_test

import (
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/server/recovery"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func startWithBackups(t *testing.T) *controller {
	return startController(t, "push: {allow: [127.0.0.1]}\nbackup: {to: 'file://"+t.TempDir()+"'}")
}

// backUp returns the file of a new backup.
func (c *controller) backUp() string { return c.backupFile(c.onlyID("backup create --wait")) }

func (c *controller) backupFile(id string) string {
	return filepath.Join(strings.TrimPrefix(c.config.Backup.To, "file://"), id+".csmbackup")
}

// restore replaces the controller by one that is restored from file, with the same configuration.
func (c *controller) restore(file string, rehearsal bool) {
	c.stop()
	share, err := os.ReadFile(c.path("recovery.key"))
	c.must(err)
	c.must(os.RemoveAll(c.config.DataDir))
	_, err = recovery.Restore(c.t.Context(), c.config,
		recovery.RestoreOptions{File: file, Share: keyring.NewSecret(share), Rehearsal: rehearsal}, slog.New(slog.DiscardHandler))
	c.must(err)
	c.start()
	c.awaits("audit search --action restore.settle", "restore.settle") // the leader's loops run
}

// countingServer counts its connections.
func countingServer(t *testing.T) (*httptest.Server, *atomic.Int32) {
	var connections atomic.Int32
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	s.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			connections.Add(1)
		}
	}
	s.Start()
	t.Cleanup(s.Close)
	return s, &connections
}

func TestARehearsalReachesNothingAndARestoreHoldsItsPushes(t *testing.T) {
	t.Parallel()
	c := startWithBackups(t)
	hook, deliveries := countingServer(t)
	host, err := net.Listen("tcp", "127.0.0.1:0")
	c.must(err)
	defer host.Close()
	logins := make(chan net.Conn, 100) // they get no answer, so the push stays unfinished
	go func() {
		for conn, err := host.Accept(); err == nil; conn, err = host.Accept() {
			logins <- conn
		}
	}()
	c.prints(0, "backup review", "was not restored")
	c.prints(3, "backup resume --dry-run", "was not restored")
	c.prints(0, "cluster create prod --ca root")
	c.prints(0, "notify create system/hook --type webhook --event state.restore --url "+hook.URL+" --bearer-file "+c.file("token", "t"))
	key := c.find(`(ssh-ed25519 \S+)`, c.prints(0, "node push setup -c prod --user deploy"))
	c.ok(c.run("node", "push", "add", "n1", host.Addr().String(), "-c", "prod", "--host-key", key))
	c.prints(0, "node push run -c prod")
	defer (<-logins).Close()
	file := c.backUp()
	newer := strings.TrimSuffix(filepath.Base(c.backUp()), ".csmbackup")

	c.restore(file, true)
	c.prints(0, "cluster list", "prod", "REHEARSAL")
	c.prints(0, "backup review", "rehearsal: restored from", "pushes: prod/n1")
	for _, line := range []string{"notify test system/hook", "node push run -c prod", "backup create", "backup resume --dry-run",
		"system join-command", "certificate issue --ca root --out ~/x.pem --csr " + c.requestFile("x.example")} {
		c.prints(3, line, "rehearsal copy")
	}
	for _, address := range []string{c.config.Listen.Agents, c.config.Listen.PKI} {
		if conn, err := net.Dial("tcp", address); err == nil {
			conn.Close()
			t.Errorf("the rehearsal listens on %s", address)
		}
	}
	if c.stop(); deliveries.Load() > 0 || len(logins) > 0 {
		t.Fatalf("the rehearsal connected %d times to the channel and %d times to the node", deliveries.Load(), len(logins))
	}

	c.restore(file, false)
	c.prints(0, "cluster list", "csm backup review")
	c.prints(10, "doctor", "waits for a review")
	c.prints(0, "backup review", "held", "pushes: prod/n1", "newer backups exist: "+newer, "csm certificate revoke --from")
	c.until("the channel hears of the restore", func() bool { return deliveries.Load() > 0 })
	c.prints(3, "backup resume --yes")
	if len(logins) > 0 {
		t.Fatal("the held system pushed")
	}
	c.confirms("backup resume", "has resumed")
	c.until("the push continues", func() bool { return len(logins) > 0 })
}

func TestAHeldSystemKeepsTheBackupsOfTheLostPeriod(t *testing.T) {
	t.Parallel()
	c := startWithBackups(t)
	older, newer := c.backUp(), c.backUp()
	exists := func(file string) bool {
		_, err := os.Stat(file)
		return err == nil
	}
	c.config.Backup.Keep = 1
	c.restore(older, false)
	own := c.backUp()
	c.backUp()
	if !exists(older) || !exists(newer) {
		t.Fatal("the held system removed a backup from before the restore")
	}
	c.confirms("backup resume")
	c.backUp()
	c.until("backup.keep applies again", func() bool { return !exists(newer) && !exists(own) })
}

func (u user) until(what string, done func() bool) {
	u.t.Helper()
	for deadline, tick := time.After(2*time.Minute), time.Tick(100*time.Millisecond); !done(); {
		select {
		case <-tick:
		case <-deadline:
			u.t.Fatalf("timed out waiting until %s", what)
		}
	}
}

// beginEra makes the World's state a restored one.
func (u user) beginEra(cause string) {
	u.w.Pass(time.Minute)
	u.w.Log.Skip(members.EraLeap)
	u.w.Log.Must(u.t, &clusterv1.BeginEra{Cause: cause, Source: "backup b1", Members: []*clusterv1.Member{{Name: "csm1", Id: "id1",
		Address: "127.0.0.1:9642", Region: "eu", Zone: "a", Key: []byte(strings.Repeat("k", 32)), KekPublic: u.w.KEK.Public()}}})
}

func (u user) targetOf(a *resttest.Agent) *agentv1.Target {
	target, _, err := u.w.Fleet.Target(u.t.Context(), a.Node)
	u.must(err)
	return target
}

func TestARestoredMigrationTellsItsNodesNothing(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	agent := u.w.Join(u.w.Cluster("prod"), "n1")
	plaintext := &agentv1.TLSSettings{Internode: "none", InternodeClientAuth: "false", ClientAuth: "false"}
	agent.Instance.Running, agent.Instance.Migration = true, &agentv1.MigrationFacts{File: plaintext, Running: plaintext, StoreFolder: "/tls"}
	agent.Report()
	start := func() string {
		return "migration start -c prod --reason tls --plan " + u.find(`--plan (\w+)`, u.prints(0, "migration plan -c prod"))
	}
	tells := func(when string, want bool) {
		if got := u.targetOf(agent).Migration; (got != nil) != want {
			t.Fatalf("%s, the node's part in the migration is %v", when, got)
		}
	}
	u.prints(0, start())
	u.beginEra("restore")
	tells("in an era whose cause begins no hold", true)
	u.beginEra(restored.FromBackup)
	u.beginEra("recover")
	tells("during the hold", false)
	u.prints(3, "migration rollback -c prod --reason doubt --yes", "waits for a review")
	u.prints(0, "backup review", "migrations: prod/mutual-tls", "their state is unknown: n1")
	u.confirms("backup resume")
	tells("after the hold", false)
	u.prints(0, "migration list", "aborted")
	u.prints(3, "migration plan -c prod", "has not connected since the restore")
	agent.Reconnect()
	u.prints(0, start())
}

func TestAHoldLetsOnlyDueRenewalsPass(t *testing.T) {
	t.Parallel()
	for name, isAhead := range map[string]bool{"requested in the backup": false, "moved after the backup": true} {
		t.Run(name, func(t *testing.T) {
			u := newUser(t)
			a := u.w.Join(u.w.Cluster("prod"), "n1")
			a.Install()
			_, err := u.w.Fleet.RequestRenewal(t.Context(), a.Node, "", "", "test")
			u.must(err)
			u.beginEra(restored.FromBackup)
			if a.Store.NotAfter = timestamppb.New(u.w.Log.Clock.Now().Add(90 * 24 * time.Hour)); isAhead {
				a.Store.Generation = u.targetOf(a).Stores[0].Generation + 100
			}
			a.Report()
			claim := func() error {
				_, _, err := u.w.Fleet.Claim(t.Context(), a.UID, &agentv1.ClaimMoveRequest{Node: a.Node, Incarnation: a.Incarnation,
					Store: "node", Generation: u.targetOf(a).Stores[0].Generation, Kind: agentv1.MoveKind_MOVE_KIND_RENEW, RequestId: "r",
					KeystoreSha256: a.Store.KeystoreSha256, TruststoreSha256: a.Store.TruststoreSha256})
				return err
			}
			if err := claim(); !fault.HasReason(err, "restore-held") {
				t.Fatalf("a renewal that is not due: %v", err)
			}
			u.w.Pass(85 * 24 * time.Hour)
			if isAhead {
				if err := claim(); !fault.HasReason(err, "generation-superseded") || u.targetOf(a).Stores[0].Generation < a.Store.Generation {
					t.Fatalf("the store got no generation above the agent's: %v", err)
				}
			}
			u.must(claim())
		})
	}
}

func TestARestoreDoesNotReviveARevokedBundle(t *testing.T) {
	t.Parallel()
	u, ring := withDatabase(t)
	u.prints(0, "app create orders")
	u.prints(0, "bundle create orders --role shop_reader --out ~/orders.zip")
	role := u.find(`(bundle_orders\w+)`, u.prints(0, "db roles"))
	u.beginEra(restored.FromBackup)
	ring.answer("DROP ROLE IF EXISTS '"+role+"'", 0)
	ring.answer("REVOKE 'shop_reader' FROM 'alice'", 0)
	u.prints(0, "backup review", "no longer has: "+role, "differ on the ring: alice")
	u.prints(3, "bundle renew orders-prod --link", "this change waits for a review")
	u.confirms("backup resume")
	u.prints(0, "db apply --yes", "revoke or renew the bundle orders-prod")
	u.prints(0, "backup review", "no longer has: "+role)
}

func TestAnIncidentOfTheLostPeriodIsResolved(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	received := make(chan string, 10)
	pager := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		received <- string(body)
	}))
	defer pager.Close()
	u.prints(0, "notify create system/pager --type pagerduty --url "+pager.URL+" --secret-file "+u.file("key", strings.Repeat("a", 32)))
	key := "csm-" + u.w.Env.SystemID + "-3f1c9a0d5b7e2468"
	u.w.Log.Must(t, &clusterv1.ChangeAlert{Name: "system/alerts/0123456789abcdef", Type: "no-backup", Resource: "system"})
	u.prints(3, "notify resolve system/pager 0123456789abcdef", "is open")
	u.prints(2, "notify resolve system/pager csm-another-3f1c9a0d5b7e2468", "of this system")
	u.prints(0, "notify resolve system/pager --dry-run "+key)
	u.prints(0, "notify resolve system/pager "+key+"-2", "is resolved")
	if len(received) != 2 {
		t.Fatalf("PagerDuty got %d requests, want one for each of the two incidents", len(received))
	}
	u.wantText(<-received, key+`-2"`, `"event_action":"resolve"`)
	u.wantText(<-received, key+`"`, `"event_action":"resolve"`)
}

func TestAHoldKeepsTheExitCodeOfStatus(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.prints(0, "status")

	u.beginEra(restored.FromBackup)
	u.prints(0, "status -o json", "restore-held", "csm backup resume")
}

func TestRequestsWarnExactlyWhileASystemIsHeld(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	wantWarning := func(when string, want bool) {
		t.Helper()
		if got := strings.Contains(u.ok(u.run("cluster", "list")).err, "the system was restored"); got != want {
			t.Errorf("warning %s: got %t, want %t", when, got, want)
		}
	}

	wantWarning("before the restore", false)

	u.beginEra(restored.FromBackup)
	wantWarning("during the hold", true)

	u.confirms("backup resume", "has resumed")
	wantWarning("after the hold", false)
}

func TestAHeldSystemArchivesButDeletesNothing(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.prints(0, "certificate issue --ca internal --ttl 24h --csr "+u.csrFile("app.example"))
	u.confirms("audit retention update -T default --keep-certificates 365d --reason policy")
	u.w.Pass(400 * day)
	u = u.holding("olga", "administrator", "system") // the first login has expired
	runRetention := func() {
		u.prints(0, "audit retention run --older-than 7d")
		u.must(u.w.Env.Jobs.Claim(t.Context()))
		u.w.WaitForJobs()
	}

	u.beginEra(restored.FromBackup)
	runRetention()
	id := u.onlyID("audit retention segments -T default --kind certificates")

	u.confirms("backup resume")
	runRetention()
	u.omits("audit retention segments -T default --kind certificates", id)
}
