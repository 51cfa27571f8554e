package securing

import "slices"

// A SecureTask is something that the client of a securing run must do, because only it has the passwords or can save a file.
type SecureTask string

// The tasks.
const (
	// SendPasswords holds the run until the client calls setLogins.
	SendPasswords SecureTask = "send-passwords"
	// RestoreLogins asks for one more setLogins while the run waits after its last pass. A stranger's login must not work for that
	// long, and a stranger's change to the agents' role may be the cause of the wait.
	RestoreLogins SecureTask = "restore-logins"
	// GiveFiles says that now is the time to create the applications' files.
	GiveFiles SecureTask = "give-files"
)

// servesWhileRestarting is the size from which a ring can create a login while one node is down.
const servesWhileRestarting = 3

// addNextTasks tells the client of a securing run what it can and must do now. The view must be complete otherwise. It is pure.
func (m *Migration) addNextTasks() {
	s := m.Secure
	if s == nil || m.Back {
		return
	}

	s.FilesWork = s.stateOf(StageCertificates) == "done" && (s.RolesWritten || !s.hasRolesToWrite())
	if m.State != Running {
		return
	}

	needsPasswords := slices.ContainsFunc(m.Awaits, func(r Reason) bool { return r.Code == PasswordsNeeded })
	s.AcceptsLogins = needsPasswords || s.RolesWritten
	if needsPasswords {
		s.Next = append(s.Next, SendPasswords)
	} else if m.isHeldBeforeReview() {
		s.Next = append(s.Next, RestoreLogins)
	}

	if s.FilesWork && m.canCreateLogins() {
		s.Next = append(s.Next, GiveFiles)
	}
}

// isHeldBeforeReview reports whether the run waits between its last pass and its last review of the logins.
func (m *Migration) isHeldBeforeReview() bool {
	if !m.Secure.RolesWritten || m.Secure.stateOf(StageChosenAccess) != "pending" {
		return false
	}
	if slices.ContainsFunc(m.Passes, func(p MigrationPass) bool { return p.State != "done" }) {
		return false
	}
	return slices.ContainsFunc(m.Awaits, func(r Reason) bool { return r.Code != checkingReason.Code })
}

// canCreateLogins is false on a small ring that restarts without a pause. Its files wait for the end of the run.
func (m *Migration) canCreateLogins() bool {
	awaitsClient := slices.ContainsFunc(m.Awaits, func(r Reason) bool { return r.Except != "" })
	return m.QuietSeconds > 0 || awaitsClient || len(m.Nodes) >= servesWhileRestarting
}

func (s *SecureProgress) hasRolesToWrite() bool {
	return slices.ContainsFunc(s.Stages, func(x SecureStage) bool { return x.WritesRoles && x.State == "pending" })
}

// stateOf returns "" for a stage that the run does not list.
func (s *SecureProgress) stateOf(stage string) string {
	if at := slices.IndexFunc(s.Stages, func(x SecureStage) bool { return x.Name == stage }); at >= 0 {
		return s.Stages[at].State
	}
	return ""
}
