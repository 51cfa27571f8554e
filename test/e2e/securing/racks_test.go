//go:build linux && components

package securing_test

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// shortJob is the address of a client that tries a wrong password once.
const shortJob = "127.0.0.77"

// A busyRing has six nodes in three racks, an application at LOCAL_QUORUM, and repairs in a loop.
// It uses PropertyFileSnitch, so the agents can learn the racks only from the running Cassandra.
type busyRing struct {
	system
	load      *plainring.Load
	command   *plainring.Securing
	tls       *tls.Config
	passwords map[string]string
}

func TestABusyRingIsSecuredByRackRenewedAndRotated(t *testing.T) {
	withHints := strings.NewReplacer("hinted_handoff_enabled: false", "hinted_handoff_enabled: true")
	r := &busyRing{system: start(t, plainring.Options{Nodes: 6, Racks: 3, Seeds: 2, TopologyFile: true, Env: true, Edit: withHints})}
	r.checkNoRackFile()

	var err error
	r.load, err = plainring.StartLoad(r.ctx, atLocalQuorum(r.Driver(nil)))
	r.must(err)
	defer r.load.Stop()
	r.load.IsLight.Store(true)

	r.beginWithANodeDown()
	stopRepairs := r.repairInALoop()
	r.finishSecuring()
	passed, failed := stopRepairs()
	t.Logf("while securing, %d repairs passed and %d failed", passed, len(failed))
	r.checkRestarts()

	stopRepairs = r.repairInALoop()
	r.run("rollout start --width 2 --reason test --wait --plan " + r.planOf("rollout plan --width 2"))
	r.replaceRoot()
	passed, failed = stopRepairs()
	t.Logf("while renewing and rotating, %d repairs passed", passed)
	if passed == 0 || len(failed) > 0 {
		t.Errorf("repairs beside reloads: got the failures %v and %d successes, want only successes", failed, passed)
	}

	queries := r.load.Stop()
	t.Logf("%d queries, of which the driver sent %d to a second node", queries.Sent, queries.Retried)
	if queries.Sent == 0 || queries.Failed > 0 {
		t.Errorf("got %d failed queries of %d, want none: %v", queries.Failed, queries.Sent, queries.Errors)
	}
}

func (r *busyRing) checkNoRackFile() {
	for _, n := range r.Ring.Nodes {
		path := filepath.Join(filepath.Dir(n.Config), "cassandra-rackdc.properties")
		if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
			r.t.Fatalf("stat %s: got %v, want no such file", path, err)
		}
	}
}

func atLocalQuorum(c *gocql.ClusterConfig) *gocql.ClusterConfig {
	c.Consistency = gocql.LocalQuorum
	return c
}

func (r *busyRing) run(command string) {
	r.t.Helper()
	r.Say("csm " + command)
	_, err := r.CSM(r.ctx, strings.Fields(command)...)
	r.must(err)
}

var planHash = regexp.MustCompile(`--plan ([0-9a-f]+)`)

// planOf repeats a command until it prints a plan that can start.
func (r *busyRing) planOf(command string) (hash string) {
	r.t.Helper()
	r.must(controllers.Eventually(r.ctx, 5*time.Minute, func() error {
		out, err := r.Command(r.ctx, strings.Fields(command)...).CombinedOutput()
		if err != nil {
			return fmt.Errorf("csm %s: %w: %.3000s", command, err, out)
		}

		found := planHash.FindSubmatch(out)
		if found == nil {
			return fmt.Errorf("csm %s: got %.3000s, want a plan", command, out)
		}

		hash = string(found[1])
		return nil
	}))
	return hash
}

func (r *busyRing) nodetool(n *ring.Node, args ...string) {
	r.t.Helper()
	_, err := n.RunNodetool(r.ctx, args...)
	r.must(err)
}

func (r *busyRing) until(reached func(plainring.Status) bool) plainring.Status {
	r.t.Helper()
	m, err := r.Until(r.command.Context, reached)
	r.must(err)
	return m
}

// noOutageOfShop matches an outage line that begins with "none" and names the application's keyspace.
var noOutageOfShop = regexp.MustCompile(`(?m)^ *outage: +none\b.*\bshop\b`)

// beginWithANodeDown starts the run while n4 is down. Only n1 is in its rack.
func (r *busyRing) beginWithANodeDown() {
	down, keeper := r.Ring.Nodes[3], r.Ring.Nodes[1]
	r.nodetool(keeper, "pausehandoff")
	down.Kill()

	flags := []string{"--by-rack", "--app", "shop", "--quiet-period", "45s"}
	r.must(controllers.Eventually(r.ctx, 2*time.Minute, func() error {
		plan, err := r.CSM(r.ctx, append([]string{"cluster", "secure", "shop", "--dry-run"}, flags...)...)
		if err != nil {
			return fmt.Errorf("read the plan: %w", err)
		}
		if !strings.Contains(plan, "until you start n4") {
			return fmt.Errorf("got the plan %s, want one that names n4", plan)
		}
		if !noOutageOfShop.MatchString(plan) {
			return fmt.Errorf("got the plan %s, want an outage that begins with none and names the keyspace shop", plan)
		}

		r.t.Log(plan)
		return nil
	}))

	r.command = r.Secure(r.ctx, flags...)
	m := r.until(func(m plainring.Status) bool {
		yaml, _ := os.ReadFile(down.Config) // an unreadable file lacks the setting
		isPrepared := strings.Contains(string(yaml), "optional: true")
		return isPrepared && len(m.Awaits) == 1 && strings.Contains(m.Waiting("member-down"), "n4")
	})
	if got := r.Restarts(); len(got) != 1 || got[0].Node != "n1" {
		r.t.Fatalf("while n4 is down: got the restarts %v, want only n1", got)
	}
	r.Say("the other racks wait: " + m.Waiting("member-down"))

	r.must(down.Start())

	// The other nodes have hints too, until they have seen n4 return.
	const want = "n2 has yet to deliver its hints"
	m = r.until(func(m plainring.Status) bool {
		return strings.HasPrefix(m.Waiting("hints"), want) || len(r.Restarts()) > 1
	})
	if got := m.Waiting("hints"); !strings.HasPrefix(got, want) {
		r.t.Fatalf("before the second rack: got the wait %q, want %q", got, want)
	}
	r.Say("the next rack waits: " + m.Waiting("hints"))
	r.nodetool(keeper, "resumehandoff")
}

func (r *busyRing) moveApplication() {
	r.t.Helper()
	r.must(r.load.MoveTo(atLocalQuorum(r.Login(r.tls, "shop", r.passwords["shop"]))))
}

func (r *busyRing) finishSecuring() {
	r.until(inPass(2))

	var err error
	r.tls = r.clientTLS()
	r.passwords, err = r.SavedPasswords()
	r.must(err)
	r.moveApplication()

	r.until(inPass(3))
	before := len(r.Restarts())
	r.until(func(plainring.Status) bool { return len(r.Restarts()) > before })
	r.tryWrongPassword(r.Restarts()[before].Node)

	m := r.until(func(m plainring.Status) bool {
		return m.Waiting("wrong-password") != "" || len(r.Restarts()) > before+1
	})
	if got := m.Waiting("wrong-password"); !strings.Contains(got, shortJob) {
		r.t.Fatalf("after the canary: got the wait %q, want one for %s", got, shortJob)
	}
	r.Say("the run waits: " + m.Waiting("wrong-password"))
	r.must(r.Control(r.ctx, "resume", "--allow-client", shortJob))

	out, err := r.command.Wait()
	r.t.Log(out)
	r.must(err)
}

func (r *busyRing) tryWrongPassword(canary string) {
	n := r.Ring.Nodes[slices.IndexFunc(r.Ring.Nodes, func(n *ring.Node) bool { return n.Name == canary })]
	job := r.Login(r.tls, "shop", "wrong")
	job.Hosts = []string{n.Address.String()}
	job.Dialer = &net.Dialer{Timeout: job.ConnectTimeout, LocalAddr: &net.TCPAddr{IP: net.ParseIP(shortJob)}}

	if plainring.Connects(job) == nil {
		r.t.Fatal("the canary has accepted a wrong password")
	}
}

// checkRestarts wants several nodes down at once, but never of two racks.
func (r *busyRing) checkRestarts() {
	racks := map[string]string{}
	for _, n := range r.Ring.Nodes {
		racks[n.Name] = n.Rack
	}

	all, pairs := r.Restarts(), 0
	for i, later := range all {
		for _, earlier := range all[:i] {
			if !later.Began.Before(earlier.Ended) {
				continue
			}
			if pairs++; racks[later.Node] != racks[earlier.Node] {
				r.t.Errorf("%s and %s were down together, and are of two racks", earlier.Node, later.Node)
			}
		}
	}

	r.t.Logf("%d restarts, with %d pairs at the same time", len(all), pairs)
	if len(all) != 17 || pairs < 3 {
		r.t.Errorf("got %d restarts with %d pairs, want 17 with at least 3, since n4 needed none in the first pass", len(all), pairs)
	}
}

// repairInALoop repairs from one node after the other, as Reaper does. stop waits for the last repair.
func (r *busyRing) repairInALoop() (stop func() (passed int, failed []error)) {
	var passed int
	var failed []error
	var loop sync.WaitGroup
	running, end := context.WithCancel(r.ctx)

	loop.Go(func() {
		for i := 0; running.Err() == nil; i++ {
			ctx, cancel := context.WithTimeout(r.ctx, 2*time.Minute) // one whose participant has restarted may never end
			_, err := r.Ring.Nodes[i%len(r.Ring.Nodes)].RunNodetool(ctx, "repair", "--full", "--partitioner-range", "shop")
			cancel()

			if err == nil {
				passed++
			} else {
				failed = append(failed, err)
			}
		}
	})

	return func() (int, []error) {
		end()
		loop.Wait()
		return passed, failed
	}
}

func (r *busyRing) replaceRoot() {
	r.run("bundle revoke shop-shop-app --reason unused --yes") // the application has its own certificate
	r.run("ca create next --region eu")
	next, err := r.ClientTLSFrom(r.ctx, "next")
	r.must(err)
	root, err := r.CSM(r.ctx, "ca", "export", "next")
	r.must(err)

	old := r.tls.Certificates[0].Leaf
	r.tls = &tls.Config{RootCAs: r.tls.RootCAs.Clone(), Certificates: r.tls.Certificates}
	r.tls.RootCAs.AppendCertsFromPEM([]byte(root))
	r.moveApplication()
	r.run("rotation start --to next --except seen --bake 0s --reason test --wait --plan " + r.planOf("rotation plan --to next"))

	r.tls = next
	r.moveApplication()
	r.run(fmt.Sprintf("certificate revoke --yes --why superseded %x", sha256.Sum256(old.Raw)))
	r.run("rotation retire --reason test --wait --plan " + r.planOf("rotation retire --dry-run --wait"))
}
