package securing_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

func (r *ring) makePods(nodes ...*node) {
	for _, n := range nodes {
		n.facts.ManageYaml, n.facts.Hook = false, false
		n.facts.Doors = &agentv1.DoorFacts{FollowsManifest: true, Keystore: "/tls/k.p12", Truststore: "/tls/t.p12"}
		for _, name := range protection.Conditional {
			n.facts.Doors.Doors = append(n.facts.Doors.Doors, &agentv1.Door{Name: name})
		}
	}
	r.turn()
}

// patch waits until the migration asks for a file, and then replaces the pods as Kubernetes does.
func (r *ring) patch(file string, want nodeconfig.Settings, pods ...*node) {
	r.t.Helper()
	r.stuckAt("ready for the patch "+file, "")

	for _, n := range pods {
		n.file, n.down = want, true
		r.stuckOn(cause.Cause{Code: cause.PodsRestart}, "")
		n.running, n.down = want, false
		r.turn()

		if n.facts.Step != 0 {
			r.t.Errorf("%s got the step %d, want none", n.name, n.facts.Step)
		}
	}
}

func securedAfter(pass int) nodeconfig.Settings {
	s := stock.After(pass, false)
	s.Internode.Peers = nodeconfig.OnlyPeerCA
	if pass == nodeconfig.Require {
		s.Authenticator, s.Access = nodeconfig.Passwords, nodeconfig.Access{Authorizer: nodeconfig.Permissions, AuditLog: true}
		s.JVM = nodeconfig.JVM{GuardJMX: true, PostQuantum: true}
	}
	return s
}

func TestPodsAreSecuredByOnePatchForEachPassAndGoBack(t *testing.T) {
	r := toSecure(t, 3, stock)
	r.makePods(r.nodes...)
	if got := fmt.Sprint(r.plan().Secure.Warnings); !strings.Contains(got, "--add endpoints") || strings.Contains(got, "package upgrade") {
		t.Errorf("warnings: got %s, want the stage endpoints left out, and nothing on packages", got)
	}

	r.start()
	r.patch("pass-1.yaml", securedAfter(1), r.nodes...)
	r.answer()

	r.nodes[1].handshakeError = "unknown CA"
	r.stuckOn(cause.Cause{Code: cause.HandshakeFailed}, "")
	r.nodes[1].handshakeError = ""
	r.nodes[0].clients = sessions("anonymous", 1)
	r.patch("pass-2.yaml", securedAfter(2), r.nodes...)

	r.stuckOn(cause.Cause{Code: cause.UsesPods}, "")
	r.must(r.set(securing.Resume, []string{"10.4.0.17"}, nil))
	r.patch("pass-3.yaml", securedAfter(3), r.nodes...)
	r.nodes[0].clients = nil
	r.answer()
	r.until(securing.Done)

	r.must(r.set(securing.Back, nil, nil))
	r.patch("undo-3.yaml", securedAfter(2), r.nodes...)
	r.patch("undo-2.yaml", securedAfter(1), r.nodes...)
	r.patch("undo-1.yaml", stock, r.nodes...)
	r.until(securing.RolledBack)
}

func TestPodsWithTLSTakeOneStepTowardsThePeerCAInEachPatch(t *testing.T) {
	origin := securedAfter(3)
	origin.Internode.Peers = nodeconfig.NoPeerCA
	r := toSecure(t, 3, origin)
	r.spec.Add = []string{nodeconfig.NodesOnly}
	r.makePods(r.nodes...)

	r.start()
	r.answer()
	for pass := 1; pass <= 3; pass++ {
		origin.Internode.Peers = nodeconfig.PeerTrust(pass)
		r.patch(fmt.Sprintf("pass-%d.yaml", pass), origin, r.nodes...)
	}
	r.answer()
	r.until(securing.Done)
}

func TestNoPatchIsAskedForWhileAPodIsDown(t *testing.T) {
	r := newRing(t, 3, plaintext)
	r.makePods(r.nodes...)
	r.start()
	r.untilCause(cause.Cause{Code: cause.AwaitsPatch})

	r.nodes[2].down = true
	r.stuckOn(cause.Cause{Code: cause.NotRunning}, "")
	if got := r.status().Awaits; slices.ContainsFunc(got, func(x securing.Reason) bool { return x.Code == "apply-patch" }) {
		t.Errorf("got %+v, want no request for a patch", got)
	}
}

func TestAPatchThatComesTooEarlyHaltsTheMigration(t *testing.T) {
	r := toSecure(t, 2, stock)
	r.makePods(r.nodes...)
	r.start()
	r.patch("pass-1.yaml", securedAfter(1), r.nodes...)

	r.nodes[1].file = securedAfter(2)
	r.until(securing.Halted)
	r.untilCause(cause.Cause{Code: cause.PatchEarly, Name: "pass-2.yaml", Others: "undo-2.yaml"})

	r.nodes[1].file = securedAfter(1)
	r.until("halted")
	r.must(r.set(securing.Resume, nil, nil))
	r.answer()
	r.untilCause(cause.Cause{Code: cause.AwaitsPatch, Name: "pass-2.yaml"})
}

func TestPodsThatAreAheadAreLedBackWithoutASplit(t *testing.T) {
	for _, tt := range []struct {
		passes [2]int
		want   string
	}{
		{[2]int{0, 3}, "pass-3.yaml came too early; apply undo-2.yaml"},
		{[2]int{3, 3}, "pass-3.yaml came too early; apply undo-3.yaml"},
		{[2]int{3, 2}, "pass-3.yaml came too early; apply undo-3.yaml"},
		{[2]int{2, 2}, "pass-2.yaml came too early; apply undo-2.yaml"},
	} {
		r := toSecure(t, 2, stock)
		r.makePods(r.nodes...)
		r.start()
		r.untilCause(cause.Cause{Code: cause.AwaitsPatch, Name: "pass-1.yaml"})

		for i, pass := range tt.passes {
			if pass > 0 {
				r.nodes[i].file, r.nodes[i].running = securedAfter(pass), securedAfter(pass)
			}
		}
		r.stuckAt(tt.want, "")
	}
}

func TestTheHostsOfARingRestartBeforeItsPods(t *testing.T) {
	r := newRing(t, 3, plaintext)
	r.makePods(r.nodes[0], r.nodes[1])
	r.start()

	r.stuckOn(cause.Cause{Code: cause.AwaitsPatch, Name: "pass-1.yaml"}, "n3")
	r.patch("pass-1.yaml", plaintext.After(1, false), r.nodes[0], r.nodes[1])
	r.stuckOn(cause.Cause{Code: cause.AwaitsPatch, Name: "pass-2.yaml"}, "n3")
}

func TestAPlainRestartOfPodsStaysOneAtATime(t *testing.T) {
	r := newRing(t, 2, plaintext)
	r.spec.Goal = securing.Restart
	r.makePods(r.nodes...)

	r.start()
	r.stuckOn(cause.Cause{Code: cause.RestartByHand, Node: "n1"}, "")
}

func TestAPlanWaitsForAPodThatHasJustStarted(t *testing.T) {
	r := toSecure(t, 1, stock)
	r.makePods(r.nodes...)

	pod := r.nodes[0]
	pod.Instance.CassandraVersion, pod.facts.Running = "", nil

	for _, pod.Instance.Running = range []bool{false, true} {
		pod.Report()
		if got := r.plan().Blockers; len(got) != 1 || got[0].Code != "checking" {
			t.Errorf("running %t: got %+v, want one blocker with the code checking", pod.Instance.Running, got)
		}
	}
}

func TestARollbackFollowsPodsThatWentOnWithAnEarlierPatch(t *testing.T) {
	r := newRing(t, 2, plaintext.After(nodeconfig.Accept, false))
	r.makePods(r.nodes...)
	r.start()
	r.patch("pass-2.yaml", plaintext.After(nodeconfig.Encrypt, false), r.nodes...)
	r.untilCause(cause.Cause{Code: cause.AwaitsPatch, Name: "pass-3.yaml"})

	r.must(r.set(securing.Back, nil, nil))
	r.untilCause(cause.Cause{Code: cause.AwaitsPatch, Name: "undo-2.yaml"})
	for _, n := range r.nodes {
		n.run(mutual)
	}
	r.untilCause(cause.Cause{Code: cause.AwaitsPatch, Name: "undo-3.yaml"})
}

func TestARollbackWithinAPassAsksForItsPatch(t *testing.T) {
	cases := tier.Sample(t, "the first pod runs", "the last of two fails")
	for name, c := range map[string]struct {
		size, patched int
		isDown        bool
	}{
		"the first pod runs":         {size: 3, patched: 1},
		"the first pod fails":        {size: 3, patched: 1, isDown: true},
		"the last of the pods fails": {size: 3, patched: 3, isDown: true},
		"the last of two fails":      {size: 2, patched: 2, isDown: true},
		"the only pod fails":         {size: 1, patched: 1, isDown: true},
	} {
		cases.Run(name, func(t *testing.T) {
			r := newRing(t, c.size, plaintext)
			r.makePods(r.nodes...)
			r.start()
			pods, last := r.nodes[:c.patched], r.nodes[c.patched-1]
			r.patch("pass-1.yaml", plaintext.After(nodeconfig.Accept, false), pods[:c.patched-1]...)

			last.file, last.down = plaintext.After(nodeconfig.Accept, false), c.isDown
			if !c.isDown {
				last.running = last.file
			}
			r.turn()

			r.must(r.set(securing.Back, nil, nil))
			r.turn()
			if r.waitsFor("pod-holds-racks") {
				t.Error("got the advice to force a rack, want time for the pod to start")
			}

			r.stuckOn(cause.Cause{Code: cause.AwaitsPatch, Name: "undo-1.yaml"}, "")
			if c.isDown {
				r.until("set forceUpgradeRacks: [" + last.Instance.Rack + "]")
			}

			last.file, last.down = plaintext, true
			r.stuckOn(cause.Cause{Code: cause.PodsRestart}, "")
			for _, n := range pods {
				n.file, n.running, n.down = plaintext, plaintext, false
			}
			r.until(securing.RolledBack)
		})
	}
}

func TestARingOfHostsAndPodsHasTwoQuietPeriods(t *testing.T) {
	r := toWatch(t, stock.After(nodeconfig.Encrypt, false), "aabb", time.Minute)
	pods := r.nodes[2:]
	r.makePods(pods...)
	r.spec.Skip = protection.Conditional
	if got, want := r.plan().Impact.Time, "with 2 quiet periods"; !strings.Contains(got, want) {
		t.Errorf("the plan's time: got %q, want %q in it", got, want)
	}

	r.start()
	r.answer()
	r.until("before pass 1")

	secured := securedAfter(nodeconfig.Require)
	secured.Internode.Peers, secured.JVM = nodeconfig.NoPeerCA, nodeconfig.JVM{}
	r.patch("pass-3.yaml", secured, pods...)
	r.stuckAt("before n2 asks for logins", "n1")

	r.untilCause(cause.Cause{Code: cause.Restarting, Node: "n2"})
	for range 6 {
		r.turn()
	}
	if !r.waitsFor(securing.PasswordsNeeded) {
		t.Errorf("after the last restart: got the waits %+v, want the passwords", r.status().Awaits)
	}
}
