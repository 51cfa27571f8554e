package backup

import (
	"testing"
	"time"
)

func TestWhenABackupIsDue(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	ago := func(state string, d time.Duration) Backup { return Backup{State: state, Created: now.Add(-d)} }
	lacking := func(age, keyAge time.Duration) Backup {
		return Backup{State: Ready, Created: now.Add(-age), MissingKeyTime: now.Add(-keyAge)}
	}
	for name, c := range map[string]struct {
		all   []Backup
		every time.Duration
		want  bool
	}{
		"never by schedule":          {nil, 0, false},
		"a new share, no schedule":   {[]Backup{{State: Ready, Created: now, OldShare: true}}, 0, true},
		"a new share, backed up":     {[]Backup{ago(Ready, time.Hour), {State: Ready, OldShare: true}}, 0, false},
		"a new share, failed":        {[]Backup{ago(Failed, time.Minute), {State: Ready, OldShare: true}}, 0, false},
		"a new share, one lost":      {[]Backup{{State: Failed, Created: now, OldShare: true}}, time.Hour, true},
		"a new controller key":       {[]Backup{{State: Ready, Created: now, OldControllerKey: true}}, time.Hour, true},
		"a new CA key":               {[]Backup{lacking(time.Minute, keysSettle)}, time.Hour, true},
		"a new CA key, no schedule":  {[]Backup{lacking(time.Minute, keysSettle)}, 0, true},
		"more CA keys may follow":    {[]Backup{lacking(time.Minute, time.Second)}, time.Hour, false},
		"CA keys keep coming":        {[]Backup{lacking(again, time.Second)}, time.Hour, true},
		"a new CA key, failed":       {[]Backup{ago(Failed, time.Minute), lacking(again, again)}, time.Hour, false},
		"the first":                  {nil, time.Hour, true},
		"young enough":               {[]Backup{ago(Ready, 59*time.Minute)}, time.Hour, false},
		"old enough":                 {[]Backup{ago(Ready, 61*time.Minute)}, time.Hour, true},
		"dated by a wrong clock":     {[]Backup{ago(Ready, -24*time.Hour)}, time.Hour, true},
		"one runs":                   {[]Backup{ago(Running, 2*time.Hour)}, time.Hour, false},
		"one ran and was lost":       {[]Backup{ago(Running, 7*time.Hour)}, time.Hour, true},
		"failed just now":            {[]Backup{ago(Failed, time.Minute), ago(Ready, 2*time.Hour)}, time.Hour, false},
		"failed a while ago":         {[]Backup{ago(Failed, 11*time.Minute), ago(Ready, 2*time.Hour)}, time.Hour, true},
		"failed, a short schedule":   {[]Backup{ago(Failed, 2*time.Minute)}, time.Minute, true},
		"failed after a younger one": {[]Backup{ago(Failed, 20*time.Minute), ago(Ready, 10*time.Minute)}, time.Hour, false},
	} {
		if got := due(c.all, c.every, now); got != c.want {
			t.Errorf("%s: due is %v", name, got)
		}
	}
}

func TestTheNewestVerifiedAndTheNewestWholeBackupAlwaysStay(t *testing.T) {
	file := func(id string) File { return File{Header: Header{ID: id}} }
	files := []File{file("a"), file("b"), file("c"), file("d")}
	ids := func(fs []File) (s string) {
		for _, f := range fs {
			s += f.Header.ID
		}
		return s
	}
	for _, c := range []struct {
		keep                    int
		whole, incomplete, want string
	}{
		{0, "", "", ""}, {4, "", "", ""}, {2, "", "", "ab"}, {2, "a", "", "b"}, {2, "ab", "", "a"}, {2, "ad", "", "ab"},
		{1, "b", "", "ac"}, {1, "a", "bcd", "bc"}, {1, "a", "c", "b"},
	} {
		var records []Backup
		for _, id := range c.whole {
			records = append(records, Backup{ID: string(id), Verified: time.Unix(1, 0)})
		}
		for _, id := range c.incomplete {
			records = append(records, Backup{ID: string(id), Verified: time.Unix(1, 0), Problem: lacking([]string{"s"})})
		}
		if got := ids(surplus(files, c.keep, records)); got != c.want {
			t.Errorf("%+v: %q goes", c, got)
		}
	}
}
