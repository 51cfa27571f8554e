package older

import "testing"

func TestTheStoredProblemsOfBackupsKeepTheirMeaning(t *testing.T) {
	for text, want := range map[string]BackupProblem{
		"":                                {},
		"not verified: its file is short": {Unverified: true},
		"its file is damaged at /b":       {Lost: true},
		"its file is damaged at /b; before that: not verified: no key": {Lost: true, Earlier: "not verified: no key"},
	} {
		if got := ParseBackupProblem(text); got != want {
			t.Errorf("%q: got %+v, want %+v", text, got, want)
		}
	}
}
