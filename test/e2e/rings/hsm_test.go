//go:build linux && components

package rings_test

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/shared/cassandra/workload"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/rudehsm"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// TestARingMovesToACAInHSMsUnderLoad: each region has an HSM. The ring leaves a CA whose keys are in the state for one
// whose keys are in them, then renews its certificates while the HSM of its own region is away.
func TestARingMovesToACAInHSMsUnderLoad(t *testing.T) {
	tier.Full(t)
	rudehsm.UseHelper(t)
	pin := filepath.Join(t.TempDir(), "pin")
	if err := os.WriteFile(pin, []byte("1234"), 0o600); err != nil {
		t.Fatal(err)
	}
	hsms := []*rudehsm.Token{rudehsm.NewToken(t, "ca", "1234"), rudehsm.NewToken(t, "ca", "1234"), rudehsm.NewToken(t, "ca", "1234")}
	e := layUnder(t, controllers.Options{Env: func(n int) []string { return hsms[n-1].Env },
		Extra: fmt.Sprintf("hsm: {tokens: [{name: rack, module: %s, label: ca, pin: \"file:%s\"}]}\n", rudehsm.Build(t), pin)})
	e.equip()
	e.csm("ca", "create", "prod", "--region", "eu-west,us-east,ap-south", "--key-protection", "hsm")
	if shown := e.csm("ca", "get", "prod"); strings.Count(shown, "P-384 (hsm), ML-DSA-65 (sealed-by-hsm)") != 4 {
		t.Errorf("keys outside of the HSMs: %s", shown)
	}
	old, next := e.root("root"), e.root("prod")

	var client atomic.Pointer[tls.Config]
	client.Store(e.client("root", old, next))
	load, err := workload.Start(t.Context(), workload.Options{Hosts: e.r.Hosts(), Keyspace: "load", TLS: client.Load})
	e.must(err)
	t.Cleanup(load.Stop)
	plan := e.startable("prod")
	e.costsNothing(load, "moved to the CA in HSMs", func() {
		e.csm("rotation", "start", "--to", "prod", "--bake", "0s", "--plan", plan, "--reason", "a test")
		e.follow(load, phases.Reissued)
		client.Store(e.client("prod", old, next))
		e.must(load.Reconnect())
		e.retirable()
		e.planned("rotation", "retire", "--reason", "the application has the new root", "--wait", "--timeout", "4m")
	})
	hsms[0].Rules.Set("* return DEVICE_ERROR")
	e.costsNothing(load, "renewed without the HSM of the region", e.renewed)
	for _, n := range e.r.Nodes {
		if err := e.chainsTo(n, next); err != nil {
			t.Errorf("%s: %v", n.Name, err)
		}
	}
}

// startable waits until the agents have told of the whole ring and a rotation could start. It gives the hash of its plan.
func (e *deployment) startable(to string) string {
	e.t.Helper()
	var p rotation.RotationPlan
	e.must(controllers.Eventually(e.t.Context(), patience, func() error {
		out, said, _ := e.run("rotation", "plan", "--to", to, "-o", "json") // the exit code is in the plan
		if err := json.Unmarshal([]byte(out), &p); err != nil {
			return fmt.Errorf("%w: %s", err, said)
		}
		if len(p.Members) != len(e.r.Nodes) || len(p.Blockers) > 0 {
			return fmt.Errorf("%d members are known, %+v", len(p.Members), p.Blockers)
		}
		return nil
	}))
	return p.Hash
}

// retirable waits until nothing needs the old CA any more.
func (e *deployment) retirable() {
	e.t.Helper()
	e.must(controllers.Eventually(e.t.Context(), 2*patience, func() error {
		var p rotation.RetirePlan
		out, said, _ := e.run("rotation", "retire", "--dry-run", "-o", "json") // the exit code is in the plan
		if err := json.Unmarshal([]byte(out), &p); err != nil {
			return fmt.Errorf("%w: %s", err, said)
		}
		if len(p.Reasons) > 0 {
			return fmt.Errorf("the old CA is needed: %+v", p.Reasons)
		}
		return nil
	}))
}
