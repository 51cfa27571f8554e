package drill

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// controllers are members named by region and number: "eu1 eu2 us1" is two in eu and one in us.
func controllers(names string) (out []members.Member) {
	for _, n := range strings.Fields(names) {
		out = append(out, members.Member{Name: n, Region: strings.TrimRight(n, "0123456789"), State: members.Unsealed, Voter: true})
	}
	return out
}

// text summarises a duty: the controller, its fault, and whether it writes.
func (d Duty) text() string {
	out := d.Controller
	for _, x := range d.Deaf {
		out += " !" + x
	}
	if d.DelayMs > 0 {
		out += fmt.Sprintf(" %dms", d.DelayMs)
	}
	if d.ClockMs != 0 {
		out += " clock"
	}
	if d.DiskFull {
		out += " disk"
	}
	if d.Token != "" {
		out += " token"
	}
	if d.Works {
		out += " works"
	}
	if d.Clients {
		out += " clients"
	}
	switch {
	case d.HandOver:
		out += " hands-over"
	case d.Writes && d.Away:
		return out + " away"
	}
	if d.Writes {
		out += " writes"
	}
	return out
}

func TestWhatFailsWhere(t *testing.T) {
	const ms = 10_000
	for name, c := range map[string]struct {
		members string
		does    Scenario
		want    string // or the reason of the refusal
	}{
		"the leader of three": {"eu1 us1 ap1", Scenario{Drill: LeaderLost, Controller: "us1", FaultMs: ms},
			"eu1 !us1 writes; us1 !eu1 !ap1 clients away; ap1 !us1 writes"},
		"the leader of a region with two": {"eu1 eu2 us1 us2 ap1", Scenario{Drill: LeaderLost, Controller: "eu1", FaultMs: ms},
			"eu1 !eu2 !us1 !us2 !ap1 clients; eu2 !eu1 writes; us1 !eu1 writes; us2 !eu1; ap1 !eu1 writes"},
		"a hand-over": {"eu1 us1 ap1",
			Scenario{Drill: LeaderLost, Controller: "us1", FaultMs: ms, HandOver: true}, "eu1 writes; us1 hands-over writes; ap1 writes"},
		"a hand-over between two": {"eu1 us1",
			Scenario{Drill: LeaderLost, Controller: "us1", FaultMs: ms, HandOver: true}, "eu1 writes; us1 hands-over writes"},
		"a region whose controllers hear on": {"eu1 eu2 us1 us2 ap1", Scenario{Drill: RegionCutOff, Region: "eu", FaultMs: ms},
			"eu1 !us1 !us2 !ap1 away; eu2 !us1 !us2 !ap1; us1 !eu1 !eu2 writes; us2 !eu1 !eu2; ap1 !eu1 !eu2 writes"},
		"a region that is gone": {"eu1 eu2 us1 us2 ap1", Scenario{Drill: RegionLost, Region: "eu", FaultMs: ms},
			"eu1 !eu2 !us1 !us2 !ap1 clients away; eu2 !eu1 !us1 !us2 !ap1 clients; us1 !eu1 !eu2 writes; us2 !eu1 !eu2; ap1 !eu1 !eu2 writes"},
		"a region that is not heard": {"eu1 us1 ap1", Scenario{Drill: OneWay, Region: "eu", FaultMs: ms},
			"eu1 away; us1 !eu1 writes; ap1 !eu1 writes"},
		"a region that is slow": {"eu1 us1 ap1", Scenario{Drill: SlowLink, Region: "eu", FaultMs: ms, DelayMs: 50},
			"eu1 !us1 !ap1 50ms writes; us1 !eu1 50ms writes; ap1 !eu1 50ms writes"},
		"a disk": {"eu1 us1", Scenario{Drill: FullDisk, Controller: "us1", FaultMs: ms}, "eu1 writes; us1 disk writes"},
		"a clock": {"eu1 us1 ap1", Scenario{Drill: ClockJump, Controller: "us1", FaultMs: ms},
			"eu1 writes; us1 clock writes; ap1 writes"},

		"a token of a single controller": {"eu1", Scenario{Drill: TokenLost, Controller: "eu1", Token: "rack", FaultMs: ms},
			"eu1 token works writes"},
		"a restore": {"eu1 us1", Scenario{Drill: Restore, Controller: "us1", FaultMs: 20 * 60_000}, "eu1; us1 works"},

		"a token without controller": {"eu1 us1 ap1", Scenario{Drill: TokenLost, Token: "rack", FaultMs: ms}, "bad-target"},
		"one clock of two":           {"eu1 us1", Scenario{Drill: ClockJump, Controller: "us1", FaultMs: ms}, "no-majority"},
		"too slow":                   {"eu1 us1 ap1", Scenario{Drill: SlowLink, Region: "eu", FaultMs: ms, DelayMs: 501}, "bad-delay"},
		"a lost region that is slow": {"eu1 us1 ap1", Scenario{Drill: RegionLost, Region: "eu", FaultMs: ms, DelayMs: 50}, "bad-delay"},
		"the majority in one region": {"eu1 eu2 us1", Scenario{Drill: RegionCutOff, Region: "eu", FaultMs: ms}, "no-majority"},
		"one of two":                 {"eu1 us1", Scenario{Drill: LeaderLost, Controller: "eu1", FaultMs: ms}, "no-majority"},
		"the only one":               {"eu1", Scenario{Drill: LeaderLost, Controller: "eu1", FaultMs: ms}, "one-controller"},
		"a region that is not there": {"eu1 us1 ap1", Scenario{Drill: RegionCutOff, Region: "sa", FaultMs: ms}, "no-target"},
		"no target":                  {"eu1 us1 ap1", Scenario{Drill: RegionCutOff, FaultMs: ms}, "bad-target"},
		"a target of another kind":   {"eu1 us1 ap1", Scenario{Drill: RegionCutOff, Controller: "eu1", FaultMs: ms}, "bad-target"},
		"too long":                   {"eu1 us1 ap1", Scenario{Drill: LeaderLost, Controller: "eu1", FaultMs: 60_001}, "bad-fault-time"},
		"too short":                  {"eu1 us1 ap1", Scenario{Drill: LeaderLost, Controller: "eu1"}, "bad-fault-time"},
		"no such drill":              {"eu1 us1 ap1", Scenario{Drill: "lunch", FaultMs: ms}, "no-drill"},
		"a region that hands over": {"eu1 us1 ap1", Scenario{Drill: RegionCutOff, Region: "eu", FaultMs: ms, HandOver: true},
			"no-hand-over"},
		"a controller without region": {"1 2 3", Scenario{Drill: LeaderLost, Controller: "1", FaultMs: ms},
			"1 !2 !3 clients; 2 !1 writes; 3 !1"},
	} {
		t.Run(name, func(t *testing.T) {
			all, err := duties(c.does, controllers(c.members))
			var got []string
			for _, d := range all {
				got = append(got, d.text())
			}
			if text := strings.Join(got, "; "); err == nil && text != c.want ||
				err != nil && (fault.From(err).Reason != c.want || fault.From(err).Remedy == "") {
				t.Errorf("%s, %v; want %s", text, err, c.want)
			}
		})
	}
}

func TestOnlyATokenThatAnotherCanReplaceIsLost(t *testing.T) {
	all := []Token{{"csm1", "rack", true}, {"csm1.b", "rack", true}, {"csm2", "rack", false}}
	if c, name, err := chooseToken("csm1.b.rack", all); c != "csm1.b" || name != "rack" || err != nil {
		t.Errorf("%s %s %v", c, name, err)
	}
	if _, _, err := chooseToken("rack", all); !fault.HasReason(err, "no-token") {
		t.Error(err)
	}
	if _, _, err := chooseToken("csm1.rack", all[:1]); !fault.HasReason(err, "only-token") {
		t.Error(err)
	}
}

func TestWhoOnlyAsksToJoinPlaysNoPart(t *testing.T) {
	all := controllers("eu1 us1 ap1 sa1")
	all[3].State = members.Pending
	if d, err := duties(Scenario{Drill: RegionCutOff, Region: "eu", FaultMs: 1000}, all); err != nil || len(d) != 3 {
		t.Errorf("%v %v", d, err)
	}
}

func TestWhenADrillIsNotSafe(t *testing.T) {
	now := time.Now()
	well := func() facts {
		return facts{quorum: true, now: now, backup: now.Add(-time.Hour),
			controllers: []controller{{name: "a", voter: true, reachable: true}, {name: "b", voter: true, reachable: true}}}
	}
	if b := risks(Scenario{}, well()); len(b) > 0 {
		t.Fatalf("refused although all is well: %v", b)
	}
	for want, spoil := range map[string]func(*facts){
		"no-quorum":         func(f *facts) { f.quorum = false },
		"controller-away":   func(f *facts) { f.controllers[1].reachable = false },
		"no-voter":          func(f *facts) { f.controllers[1].voter = false },
		"clock-doubt":       func(f *facts) { f.controllers[1].clock = -2 * time.Minute },
		"controller-behind": func(f *facts) { f.controllers[1].lag = 1_000_000 },
		"upgrading":         func(f *facts) { f.upgrading = true },
		"backup-old":        func(f *facts) { f.backup = now.Add(-8 * 24 * time.Hour) },
	} {
		f := well()
		spoil(&f)
		b := risks(Scenario{}, f)
		if len(b) != 1 || b[0].Reason != want || b[0].Remedy == "" {
			t.Errorf("%s: %v", want, b)
		}
	}
	f := well()
	f.backup = time.Time{}
	if b := risks(Scenario{HandOver: true}, f); len(b) > 0 {
		t.Errorf("a hand-over loses nothing, and was refused: %v", b)
	}
}

func numbers(n uint32) (out []uint32) {
	for i := range n {
		out = append(out, i+1)
	}
	return out
}

func holds(writers map[string]uint32) map[string]map[uint32]bool {
	out := map[string]map[uint32]bool{}
	for w, n := range writers {
		out[w] = map[uint32]bool{}
		for _, x := range numbers(n) {
			out[w][x] = true
		}
	}
	return out
}

func TestTheReportJudgesWhatWasMeasured(t *testing.T) {
	s := Scenario{FaultMs: 10_000}
	on := tally{duty: Duty{Controller: "a", Region: "eu"}, sent: 100, acknowledged: numbers(90), gap: 2 * time.Second,
		after: -100 * time.Millisecond}
	away := tally{duty: Duty{Controller: "b", Region: "us", Away: true}, sent: 100, acknowledged: numbers(10),
		gap: 10500 * time.Millisecond, after: -100 * time.Millisecond}
	everything := holds(map[string]uint32{"a": 90, "b": 10})
	for name, c := range map[string]struct {
		all      []tally
		held     map[string]map[string]map[uint32]bool
		state    string
		lost     int
		problem  string
		recovery time.Duration
	}{
		"as it should be": {[]tally{on, away}, map[string]map[string]map[uint32]bool{"a": everything, "b": everything},
			Passed, 0, "", 2 * time.Second},
		"a write is lost": {[]tally{on, away},
			map[string]map[string]map[uint32]bool{"a": everything, "b": holds(map[string]uint32{"a": 87, "b": 10})}, Failed,
			3, "b does not have 3", 2 * time.Second},
		"a region recovers late": {[]tally{{duty: on.duty, sent: 300, acknowledged: numbers(90), gap: 11 * time.Second}},
			nil, Failed, 0, "eu: no write was acknowledged for 11s", 11 * time.Second},
		"a region never wrote": {[]tally{{duty: on.duty, sent: 300, gap: time.Second}}, nil, Failed, 0,
			"eu: no write was acknowledged", time.Second},
		"a region does not recover": {[]tally{on, {duty: away.duty, sent: 400, acknowledged: numbers(10), gap: 30 * time.Second}},
			nil, Failed, 0, "us: no write was acknowledged for 20s", 2 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			r, state := judge(s, c.all, c.held)
			if state != c.state || r.Lost != c.lost || r.Recovery() != c.recovery ||
				!strings.Contains(strings.Join(r.Problems, "; "), c.problem) || (c.problem == "") != (len(r.Problems) == 0) {
				t.Errorf("%s: %+v", state, r)
			}
		})
	}
	r, _ := judge(s, []tally{away}, nil)
	if r.Regions[0].RecoveryMs != 400 {
		t.Errorf("a region that was away counts from the end of the fault: %+v", r.Regions[0])
	}
}

func TestWhoEndsARunThatNobodyCoordinates(t *testing.T) {
	now := time.Now()
	s := Scenario{FaultMs: 10_000}
	for i, c := range []struct {
		age            time.Duration
		self           string
		leads, answers bool
		want           bool
	}{
		{time.Second, "a", true, true, false},        // the run is just starting
		{5 * time.Second, "a", false, true, true},    // its own, from before a restart
		{5 * time.Second, "b", true, false, false},   // it may be cut off by the drill itself
		{16 * time.Second, "b", true, false, true},   // the fault is over and the coordinator is unreachable
		{16 * time.Second, "b", true, true, false},   // the coordinator is still working
		{16 * time.Second, "b", false, false, false}, // the leader does it
		{10 * time.Minute, "b", true, true, true},    // the coordinator has forgotten the run
	} {
		if got := orphan(Run{Coordinator: "a", Scenario: s, CreateTime: now.Add(-c.age)}, c.self, c.leads, c.answers, now); got != c.want {
			t.Errorf("case %d: %v", i, got)
		}
	}
}

func TestTheLongestTimeWithoutAnAcknowledgementIsFound(t *testing.T) {
	began := time.Now().Add(-20 * time.Second)
	m := &marker{began: began}
	for i, at := range []time.Duration{100, 200, 300, 2400, 2500, 2600} { // milliseconds; the fault begins at 300
		m.acknowledged(uint32(6-i), began.Add(at*time.Millisecond))
	}
	m.last = time.Now() // it goes on until now
	l := m.look(began.Add(300 * time.Millisecond))
	if l.GapMs != 2100 || l.GapAfterMs != 0 || !slices.Equal(l.Acknowledged, numbers(6)) {
		t.Error(fmt.Sprint(l))
	}
}
