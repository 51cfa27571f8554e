package securing

import (
	"slices"
	"testing"
)

// afterFirstPass returns the view of a run on three nodes that has its certificates and its roles.
func afterFirstPass() Migration {
	return Migration{State: Running, Nodes: make([]MigrationNode, 3), Passes: []MigrationPass{{State: "done"}, {State: "gated"}},
		Secure: &SecureProgress{RolesWritten: true, Stages: []SecureStage{{Name: StageCertificates, State: "done"},
			{Name: StageChosenAccess, State: "pending", WritesRoles: true}}}}
}

func TestTheRunNamesWhatItsClientDoesNext(t *testing.T) {
	small := func(m *Migration) { m.Nodes = m.Nodes[:2] }
	endPasses := func(m *Migration) { m.Passes[1].State = "done" }
	lackRoles := func(m *Migration) { m.Secure.RolesWritten = false }
	await := func(r Reason) func(*Migration) { return func(m *Migration) { m.Awaits = append(m.Awaits, r) } }
	awaitPasswords, awaitNode := await(Reason{Code: PasswordsNeeded}), await(Reason{Code: memberDown})

	type changes = []func(*Migration)
	for name, test := range map[string]struct {
		changes                  changes
		next                     []SecureTask
		acceptsLogins, filesWork bool
	}{
		"between two passes": {next: []SecureTask{GiveFiles}, acceptsLogins: true, filesWork: true},
		"before the roles":   {changes: changes{lackRoles}},
		"the roles are due":  {changes: changes{lackRoles, awaitPasswords}, next: []SecureTask{SendPasswords}, acceptsLogins: true},
		"no role to write": {changes: changes{lackRoles, func(m *Migration) { m.Secure.Stages[1].State = "skipped" }},
			next: []SecureTask{GiveFiles}, filesWork: true},
		"before the certificates": {changes: changes{func(m *Migration) { m.Secure.Stages[0].State = "pending" }}, acceptsLogins: true},
		"paused":                  {changes: changes{func(m *Migration) { m.State = Paused }}, filesWork: true},
		"going back":              {changes: changes{func(m *Migration) { m.Back = true }}},

		"a small ring that restarts at once": {changes: changes{small}, acceptsLogins: true, filesWork: true},
		"a small ring with a quiet period": {changes: changes{small, func(m *Migration) { m.QuietSeconds = 1 }},
			next: []SecureTask{GiveFiles}, acceptsLogins: true, filesWork: true},
		"a small ring that waits for a client": {changes: changes{small, await(Reason{Code: "plaintext-client", Except: "10.0.0.7"})},
			next: []SecureTask{GiveFiles}, acceptsLogins: true, filesWork: true},

		"held before the last pass":   {changes: changes{small, awaitNode}, acceptsLogins: true, filesWork: true},
		"checking after the last one": {changes: changes{small, endPasses, await(checkingReason)}, acceptsLogins: true, filesWork: true},
		"held after the last pass": {changes: changes{small, endPasses, awaitNode},
			next: []SecureTask{RestoreLogins}, acceptsLogins: true, filesWork: true},
		"held after the review": {changes: changes{small, endPasses, awaitNode, func(m *Migration) { m.Secure.Stages[1].State = "done" }},
			acceptsLogins: true, filesWork: true},
		"held without its roles": {changes: changes{small, endPasses, awaitNode, lackRoles}},
	} {
		m := afterFirstPass()
		for _, change := range test.changes {
			change(&m)
		}
		m.addNextTasks()

		if got := m.Secure.Next; !slices.Equal(got, test.next) {
			t.Errorf("%s: got the tasks %q, want %q", name, got, test.next)
		}
		if got := m.Secure.AcceptsLogins; got != test.acceptsLogins {
			t.Errorf("%s: acceptsLogins is %t, want %t", name, got, test.acceptsLogins)
		}
		if got := m.Secure.FilesWork; got != test.filesWork {
			t.Errorf("%s: filesWork is %t, want %t", name, got, test.filesWork)
		}
	}
}

func TestTheRunTellsItsSuperuserFromItsApplications(t *testing.T) {
	for name, test := range map[string]struct {
		stored securing
		want   string
	}{
		"it is stored":                 {securing{Created: []string{"orders", "dba"}, Superuser: "dba"}, "dba"},
		"1.2.0 has created it first":   {securing{Created: []string{"dba", "orders"}}, "dba"},
		"the ring had one before":      {securing{Created: []string{"orders"}, Had: []string{StageSuperuser}}, ""},
		"no role has been written yet": {securing{}, ""},
	} {
		if got := test.stored.superuser(); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
