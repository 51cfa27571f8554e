//go:build linux && components

package rings_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// rotatedWithout takes one host of three away, agent and all, and changes the root of the ring to the CA next without it, to the end.
func rotatedWithout(t *testing.T) (*deployment, *ring.Node) {
	t.Helper()
	tier.Full(t)
	e := begin(t)
	away := e.r.Nodes[2]
	e.csm("ca", "create", "next", "--region", "eu-west")
	load := e.load(e.root("root"), e.root("next"))
	e.agents[away.Name].Process.Kill()
	away.Kill()
	e.rotateTo("next")
	e.held("up", away.Name, false)
	mark, began := load.Mark(), time.Now()
	e.csm("rotation", "set-aside", "prod/"+away.Name, "--reason", "its board is broken", "--yes")
	e.follow(load, phases.Reissued)
	r := load.Since(mark)
	t.Logf("reissued without %s in %s, under %d queries and %d new connections: %d failed, p99 %s\n%s", away.Name,
		time.Since(began).Round(time.Second), r.Queries, r.Connections, r.Failed, r.P99, e.csm("rotation", "explain"))
	for what := range r.Errors {
		if !strings.Contains(what, away.Address.String()) { // a driver keeps dialling a node that is down
			t.Errorf("beside the host that is away: %s", what)
		}
	}
	if r.Wrong > 0 || r.Queries < 200 {
		t.Errorf("%d queries, %d wrong", r.Queries, r.Wrong)
	}
	load.Stop()
	retire := []string{"rotation", "retire", "--reason", "a test"}
	for _, x := range e.rotation().Reasons {
		if x.Code == "clients" || x.Code == "seen" {
			retire = append(retire, "--except", x.Node)
		}
	}
	e.must(controllers.Eventually(t.Context(), patience, func() error { // old connections are closed node by node
		time.Sleep(time.Second)
		out, said, err := e.run(append(retire, "--dry-run")...)
		if hash := shownPlan.FindStringSubmatch(out + said); hash != nil {
			out, said, err = e.run(append(retire, "--plan", hash[1])...)
		}
		if err != nil {
			return fmt.Errorf("%w: %s%s", err, out, said)
		}
		return nil
	}))
	e.must(controllers.Eventually(t.Context(), patience, func() error {
		time.Sleep(time.Second)
		if out := e.csm("rotation", "list", "-o", "json"); !slices.ContainsFunc(listed(t, out),
			func(r rotation.Rotation) bool { return r.Phase == phases.Done }) {
			return errors.New(out)
		}
		return nil
	}))
	return e, away
}

func (e *deployment) rotateTo(ca string) {
	e.t.Helper()
	var plan rotation.RotationPlan
	e.must(json.Unmarshal([]byte(e.csm("rotation", "plan", "--to", ca, "-o", "json")), &plan))
	e.t.Log(strings.Join(plan.Notes, "\n"))
	e.csm("rotation", "start", "--to", ca, "--plan", plan.Hash, "--bake", "0s", "--reason", "a test")
}

// The host comes back after the end: its agent renews it before Cassandra starts, and it is a member like the others.
func TestARotationGoesOnWithoutAHostThatIsSetAside(t *testing.T) {
	e, away := rotatedWithout(t)
	back := time.Now()
	e.must(e.agents[away.Name].Start())
	old, next := e.root("root"), e.root("next")
	renewed := func(n *ring.Node) error {
		if trusted := install.Trusted(e.store(n)); slices.ContainsFunc(trusted, old.Equal) || !slices.ContainsFunc(trusted, next.Equal) {
			return fmt.Errorf("%s trusts %d CAs, that from before: %v", n.Name, len(trusted), slices.ContainsFunc(trusted, old.Equal))
		}
		return nil
	}
	e.must(controllers.Eventually(t.Context(), patience, func() error { return renewed(away) }))
	t.Logf("%s was brought up to date in %s", away.Name, time.Since(back).Round(time.Second))
	e.must(away.Start())
	e.must(away.WaitReady(t.Context()))
	e.must(e.r.WaitUp(t.Context()))
	for _, n := range e.r.Nodes {
		e.until(n.Name, "proved", proved)
		e.must(e.chainsTo(n, next))
		e.must(renewed(n))
	}
	t.Logf("back after %s\n%s", time.Since(back).Round(time.Second), e.csm("node", "moves", "prod/"+away.Name))
}

// The host comes back while the next rotation waits for it, with a certificate of the withdrawn CA.
func TestAHostThatMissedARotationReturnsDuringTheNext(t *testing.T) {
	e, away := rotatedWithout(t)
	e.csm("ca", "create", "third", "--region", "eu-west")
	e.rotateTo("third")
	e.held("up", away.Name, false)
	before, err := os.ReadFile(away.Keystore)
	e.must(err)
	e.must(e.agents[away.Name].Start())
	e.must(controllers.Eventually(t.Context(), patience, func() error {
		now, err := os.ReadFile(away.Keystore)
		if err == nil && slices.Equal(now, before) {
			err = errors.New("the keystore is not renewed")
		}
		return err
	}))
	e.csm("rotation", "pause", "--reason", "to see what is served")
	e.must(away.Start())
	e.must(away.WaitReady(t.Context()))
	e.must(e.r.WaitUp(t.Context()))
	e.until(away.Name, "proved", proved)
	e.must(e.chainsTo(away, e.root("next")))
	e.csm("rotation", "resume", "--reason", "it serves the right certificate", "--yes")
	e.must(controllers.Eventually(t.Context(), patience, func() error {
		time.Sleep(time.Second)
		if r := e.rotation(); r.Phase == phases.Distribute {
			return fmt.Errorf("it waits for %+v", r.Reasons)
		}
		return nil
	}))
	t.Log(e.csm("node", "moves", "prod/"+away.Name))
}

func listed(t *testing.T, out string) []rotation.Rotation {
	t.Helper()
	var all struct{ Items []rotation.Rotation }
	if err := json.Unmarshal([]byte(out), &all); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return all.Items
}
