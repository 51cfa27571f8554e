package erasure

// step is what a controller must do next.
type step int

const (
	done step = iota
	awaitSealing
	awaitSpace
	awaitRestart
	rewriteState
	dropHistory
	awaitDeletion
)

const (
	// maxLiveRewrite is the size in bytes up to which a running controller rewrites its state. Writes wait meanwhile,
	// and the quorum takes three seconds without progress for a failed disk.
	maxLiveRewrite = 16 << 20
	// copiesNeeded is the free space in sizes of the state. A snapshot needs two, and one must stay free.
	copiesNeeded = 3
)

// facts are what a controller finds on its own disk. Sizes are in bytes.
type facts struct {
	isNeeded bool
	// through is the last index with an unsealed value, and rewritten the index of the state file's last rewrite.
	through, rewritten uint64
	// hasHistory says that the log or a snapshot dates from before that rewrite.
	hasHistory bool
	// aside names the folders that `reset-identity` left before the sealing. Only a person may delete them.
	aside      []string
	size, free uint64
	isRunning  bool
}

func (f facts) next() step {
	isStateClean := f.rewritten >= f.through
	isErased := isStateClean && !f.hasHistory
	switch {
	case !f.isNeeded:
		return done
	case f.through == 0:
		return awaitSealing
	case isErased && len(f.aside) > 0:
		return awaitDeletion
	case isErased:
		return done
	case f.free < copiesNeeded*f.size:
		return awaitSpace
	case isStateClean:
		return dropHistory
	case f.isRunning && f.size > maxLiveRewrite:
		return awaitRestart
	}
	return rewriteState
}
