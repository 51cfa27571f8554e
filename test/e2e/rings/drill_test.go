//go:build linux && components

package rings_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/commandcheck"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

func TestMain(m *testing.M) { os.Exit(commandcheck.RunSuite(m, "TestADrillOnARingOfOnesOwn")) }

// TestADrillOnARingOfOnesOwn is `csm system drill run rotation` as an operator runs it: look, agree, and read what it found.
func TestADrillOnARingOfOnesOwn(t *testing.T) {
	tier.Full(t)
	e := begin(t)
	e.csm("ca", "create", "next", "--region", "eu-west")
	drill := []string{"system", "drill", "run", "rotation", "--to", "next", "--bake", "0s", "--rest", "10s", "--retire", "--reason", "a test"}
	out, said, err := e.run(append(drill, "--yes")...)
	if err == nil || !strings.Contains(said, "needs the hash of its plan") {
		t.Fatalf("a drill went without a word: %v %s%s", err, out, said)
	}

	other := e.loadOf("mine_0", e.root("root")) // another user's keyspace
	out, said, err = e.run(append(drill, "--keyspace", "mine", "--dry-run")...)
	e.must(err)
	hash := shownPlan.FindStringSubmatch(out + said)
	out, said, err = e.run(append(drill, "--keyspace", "mine", "--plan", hash[1])...)
	if err == nil || !strings.Contains(said, "no keyspace that it has not made") ||
		strings.Contains(e.csm("rotation", "list"), "distribute") {
		t.Fatalf("a drill takes the keyspace of another: %v %s%s", err, out, said)
	}
	if r := other.Since(other.Begin()); r.Failed > 0 || r.Queries == 0 {
		t.Errorf("the other's load: %+v", r)
	}
	other.Stop()

	var p struct {
		Clients []struct{ Name, Detail string }
	}
	e.must(json.Unmarshal([]byte(e.csm("rotation", "plan", "--to", "next", "-o", "json")), &p))
	if len(p.Clients) != 1 || !strings.Contains(p.Clients[0].Detail, "load.rollouts.example") {
		t.Fatalf("clients %v", p.Clients)
	}
	if _, said, err := e.run(append(drill, "--except", "nobody", "--dry-run")...); err == nil ||
		!strings.Contains(said, `no client "nobody"`) {
		t.Fatalf("no client is named: %v %s", err, said)
	}
	report := filepath.Join(e.dir, "drill.json")
	e.planned(append(drill, "--out", report, "--except", p.Clients[0].Name)...)
	b, err := os.ReadFile(report)
	e.must(err)
	t.Logf("%s", b)
	var r struct {
		Phase        string
		Seconds      float64
		Rest, During []struct{ Queries, Connections, Failed, Wrong uint64 }
	}
	e.must(json.Unmarshal(b, &r))
	if r.Phase != "done" || len(r.Rest) != 1 || len(r.During) != 1 || r.Rest[0].Queries < 100 || r.During[0].Failed > 0 ||
		float64(r.During[0].Queries) < 20*r.Seconds {
		t.Errorf("%+v", r)
	}
	if left := e.csm("certificate", "search", "csm-drill.prod", "-o", "json"); strings.Contains(left, `"active"`) ||
		!strings.Contains(left, `"revoked"`) {
		t.Errorf("the drill's certificates: %s", left)
	}
	for _, n := range e.r.Nodes {
		if err := e.chainsTo(n, e.root("next")); err != nil {
			t.Errorf("%s: %v", n.Name, err)
		}
	}
}

func TestRingsOfOneAndTwoRotateAndRetireUnderLoad(t *testing.T) {
	tier.Full(t)
	for _, size := range []int{1, 2} {
		t.Run(fmt.Sprint(size, " nodes"), func(t *testing.T) {
			t.Parallel()
			e := layRing(t, size, controllers.Options{})
			e.equip()
			e.csm("ca", "create", "next", "--region", "eu-west")
			// The drill fails if a query of its load does.
			e.planned(strings.Fields("system drill run rotation --to next --bake 0s --rest 5s --retire --reason test")...)
			for _, n := range e.r.Nodes {
				if err := e.chainsTo(n, e.root("next")); err != nil {
					t.Errorf("%s: %v", n.Name, err)
				}
			}
		})
	}
}
