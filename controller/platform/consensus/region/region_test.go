package region

import (
	"testing"
	"time"
)

func TestARegionCanDoWhatItsMostAbleControllerCan(t *testing.T) {
	up := func(region string, writes, issues bool) Controller {
		return Controller{Name: "c", Region: region, Answers: true, Writes: writes, Issues: issues, LeaderRTT: -1}
	}
	for name, c := range map[string]struct {
		all  []Controller
		want Ability
	}{
		"no peer answers":               {[]Controller{{Region: "eu", Writes: true, Issues: true}}, None},
		"without a leader it reads":     {[]Controller{up("eu", false, true)}, Read},
		"without a CA key it writes":    {[]Controller{up("eu", true, false)}, Write},
		"one of two is enough":          {[]Controller{{Region: "eu"}, up("eu", true, true)}, Issue},
		"what one cannot, another does": {[]Controller{up("eu", false, false), up("eu", true, false)}, Write},
	} {
		if got := Judge(c.all); len(got) != 1 || got[0].Ability != c.want || got[0].Controllers != len(c.all) {
			t.Errorf("%s: %+v, want %s", name, got, c.want)
		}
	}
	got := Judge([]Controller{{Name: "u1", Region: "us", Answers: true, LeaderRTT: 30 * time.Millisecond},
		{Name: "e1", Region: "eu", Answers: true, Leader: true},
		{Name: "u2", Region: "us", Answers: true, LeaderRTT: 20 * time.Millisecond},
		{Name: "u3", Region: "us", LeaderRTT: time.Millisecond}})
	if len(got) != 2 || got[0].Name != "eu" || got[0].Leader != "e1" || got[1].LeaderRTT != 20*time.Millisecond || got[1].Answering != 2 {
		t.Errorf("%+v", got)
	}
}

func TestAnAbilityLastsThroughABriefDisturbance(t *testing.T) {
	type look struct {
		after int
		sees  Ability
		since int
	}
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for name, looks := range map[string][]look{
		"an election":                  {{0, Issue, 0}, {100, Read, 100}, {104, Issue, 0}, {200, Issue, 0}},
		"an election with two faces":   {{0, Issue, 0}, {100, Read, 100}, {102, Write, 100}, {104, Issue, 0}},
		"a loss":                       {{0, Issue, 0}, {100, None, 100}, {111, None, 100}, {300, Issue, 300}, {400, Issue, 300}},
		"a loss that began as another": {{0, Issue, 0}, {100, Read, 100}, {103, None, 100}, {150, None, 100}},
	} {
		var r Record
		for _, l := range looks {
			if r = r.Next(l.sees, start.Add(time.Duration(l.after)*time.Second)); r.Ability != l.sees ||
				!r.Since.Equal(start.Add(time.Duration(l.since)*time.Second)) {
				t.Errorf("%s: after %d s: %s since %s, want %d s", name, l.after, r.Ability, r.Since.Sub(start), l.since)
			}
		}
	}
}

func TestARestartedControllerLearnsSinceWhenFromOthers(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	r := Record{}.Next(Issue, now)
	if got := r.Heard(Read, time.Hour, now); !got.Since.Equal(now) {
		t.Errorf("another ability counts: %+v", got)
	}
	if r = r.Heard(Issue, time.Hour, now); !r.Since.Equal(now.Add(-time.Hour)) {
		t.Errorf("%+v", r)
	}
	later := now.Add(time.Minute)
	if r = r.Next(Read, later).Heard(Read, time.Hour, later); !r.Since.Equal(later) {
		t.Errorf("it saw this change itself: %+v", r)
	}
}
