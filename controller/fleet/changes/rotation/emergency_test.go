package rotation

import (
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
)

// emergency returns a healthy ring in an emergency that relaxes every listed gate and claims to relax more.
func emergency(p phases.Phase) View {
	v := good(p)
	v.Emergency, v.Wide = true, 1
	for _, g := range All() {
		v.Relaxed = append(v.Relaxed, g.Code)
	}
	v.Relaxed = append(v.Relaxed, relaxWidth, relaxByHand, relaxStreams)
	return v
}

// The other gates decide the same in an emergency, even if the state claims that they are relaxed.
func TestAnEmergencyGivesUpFourGatesAndNoOther(t *testing.T) {
	t.Parallel()
	for _, f := range faults {
		for _, g := range All() {
			if g.Code != f.gate {
				continue
			}
			for _, step := range g.steps {
				v := emergency(phaseOf[step])
				f.breakIt(&v)
				noticed := slices.ContainsFunc(All().Ask(step, v, ""), func(r Reason) bool { return r.Code == f.gate })
				given := slices.Contains([]string{relaxCanary, relaxSeen, relaxVersions, "settled"}, f.gate)
				if noticed == given {
					t.Errorf("%s, %s: gate %s notices it: %v", step, f.name, f.gate, noticed)
				}
				if v.Emergency = false; given && len(All().Ask(step, v, "")) == 0 {
					t.Errorf("%s, %s: given up without an emergency", step, f.name)
				}
			}
		}
	}
}

func TestDecisionsOfAnEmergency(t *testing.T) {
	t.Parallel()
	with := func(v View, change func(*View)) View { change(&v); return v }
	kept := func(v View, code string) View {
		v.Relaxed = slices.DeleteFunc(v.Relaxed, func(x string) bool { return x == code })
		return v
	}
	tests := []struct {
		name   string
		view   View
		action Action
		next   phases.Phase
		gate   string
	}{
		{"every leaf is proved: it retires by itself", emergency(phases.Reissued), Enter, phases.Retire, ""},
		{"by hand was kept", kept(emergency(phases.Reissued), relaxByHand), Wait, "", "by-hand"},
		{"a client was only seen", with(emergency(phases.Reissued), func(v *View) { v.Seen = awaits(v.Members[0].Node) }),
			Enter, phases.Retire, ""},
		{"a client was only seen, and that is kept",
			kept(with(emergency(phases.Reissued), func(v *View) { v.Seen = awaits(v.Members[0].Node) }), relaxSeen), Wait, "", "seen"},
		{"the canary's client has not come",
			with(emergency(phases.Reissue), func(v *View) {
				v.Members[1].Stores[0].Leaf, v.Seen = phases.Before, awaits(v.Members[0].Node)
			}), Begin, "", ""},
		{"an application would break", with(emergency(phases.Reissued), func(v *View) { v.Clients = []Client{{Name: "shop"}} }),
			Wait, "", "clients"},
		{"old links", with(emergency(phases.Reissued), func(v *View) { v.Members[0].OldLinks = 1 }), Cycle, "", "links"},
		{"links of which nothing is known", with(emergency(phases.Reissued), func(v *View) { v.Members[0].OldLinks = -1 }),
			Wait, "", "links"},
		{"a member is down", with(emergency(phases.Reissued), func(v *View) { v.Members[0].Up = false }), Wait, "", "up"},
		{"a leaf is not proved", with(emergency(phases.Reissued), func(v *View) { v.Members[0].Stores[0].Leaf = phases.Unknown }),
			Wait, "", "leaf-proved"},
		{"trust is not proved", with(emergency(phases.Distribute), func(v *View) { v.Members[0].Stores[0].Ports[0].Trusts = false }),
			Begin, "", "trust-proved"},
		{"frozen", with(emergency(phases.Reissued), func(v *View) { v.Frozen = "x" }), Wait, "", "frozen"},
		{"paused", with(emergency(phases.Reissued), func(v *View) { v.Paused = true }), Wait, "", "paused"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			d := All().Decide(tt.view)
			if d.Action != tt.action || d.Next != tt.next {
				t.Errorf("got %s %s, want %s %s: %v", d.Action, d.Next, tt.action, tt.next, d.Reasons)
			}
			if tt.gate != "" && !slices.ContainsFunc(d.Reasons, func(r Reason) bool { return r.Code == tt.gate }) {
				t.Errorf("no reason names %s: %v", tt.gate, d.Reasons)
			}
		})
	}
}

func TestOnlyAnEmergencySetsTheWidthOfItsWaves(t *testing.T) {
	t.Parallel()
	v := emergency(phases.Reissue)
	v.Wide = ring.RackWidth
	if v.waveWidth(rollout.Trust) != wideTrust || v.waveWidth(rollout.Leaf) != ring.RackWidth || v.waveWidth(rollout.Shrink) != ring.RackWidth ||
		v.waveWidth(rollout.Renew) != ring.RackWidth {
		t.Errorf("widths %d %d %d", v.waveWidth(rollout.Trust), v.waveWidth(rollout.Leaf), v.waveWidth(rollout.Shrink))
	}
	if v.Emergency = false; v.waveWidth(rollout.Trust) != 0 {
		t.Error("wide in peace")
	}
}

func TestThePlanOfAnEmergencyNamesWhatItGivesUpAndWho(t *testing.T) {
	t.Parallel()
	v := emergency(phases.Distribute)
	v.Seen = awaits(v.Members[0].Node)
	for _, r := range v.relaxations() {
		if r.GivesUp == "" || r.Risk == "" {
			t.Errorf("%s says nothing", r.Code)
		}
		if named := len(r.Who) == 1; named != (r.Code == relaxCanary || r.Code == relaxSeen) {
			t.Errorf("%s names %v", r.Code, r.Who)
		}
	}
	if n := len(v.relaxations()); n != len(relaxable) {
		t.Errorf("%d are named", n)
	}
	if v.Emergency = false; len(v.relaxations()) > 0 {
		t.Error("something is given up in peace")
	}
}
