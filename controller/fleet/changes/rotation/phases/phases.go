// Package phases names the phases that rotations of a ring and of the system CA share: distribute, reissue, reissued,
// retire, done, and those of a rollback.
package phases

// Phase is a phase of a rotation.
type Phase string

// The phases. Reissued waits for an operator. Undoing reissues leaves from the old CA, and Withdrawing then removes the
// new anchors.
const (
	Distribute  Phase = "distribute"
	Reissue     Phase = "reissue"
	Reissued    Phase = "reissued"
	Retire      Phase = "retire"
	Done        Phase = "done"
	Undoing     Phase = "undo-reissue"
	Withdrawing Phase = "undo-distribute"
	RolledBack  Phase = "rolled-back"
)

// Ended reports whether the rotation is done or rolled back.
func (p Phase) Ended() bool { return p == Done || p == RolledBack }

// Undo reports whether the phase belongs to a rollback.
func (p Phase) Undo() bool { return p == Undoing || p == Withdrawing || p == RolledBack }

// Number returns the phase's value in the metric: 0 for none, 1 to 5 forward, negative in a rollback.
func (p Phase) Number() int {
	switch p {
	case Distribute:
		return 1
	case Reissue:
		return 2
	case Reissued:
		return 3
	case Retire:
		return 4
	case Done:
		return 5
	case Undoing:
		return -1
	case Withdrawing:
		return -2
	case RolledBack:
		return -3
	}
	return 0
}

// Side says which CA a leaf chains to.
type Side string

// The sides. Before is the old CA and After the new one. Unknown means that the leaf was not observed.
const (
	Before  Side = "before"
	After   Side = "after"
	Neither Side = "neither"
	Unknown Side = "unknown"
)

// ExceptionVerb returns the operation that takes an operator's exceptions in this phase.
func (p Phase) ExceptionVerb() string {
	if p == Reissued {
		return "retire"
	}
	return "resume"
}
