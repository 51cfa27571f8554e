package wording

import (
	"cmp"
	"errors"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Refusals words the faults that Apply returns for some commands, by their reasons. An empty remedy keeps the fault's own.
type Refusals map[string]struct{ message, remedy string }

// Reword returns a copy of a known refusal in the readers' words, and any other error unchanged. Apply must not call it.
func (r Refusals) Reword(err error) error {
	stored, ok := errors.AsType[*fault.Error](err)
	if !ok {
		return err
	}
	words, known := r[stored.Reason]
	if !known {
		return err
	}

	shown := *stored
	shown.Message, shown.Remedy = words.message, cmp.Or(words.remedy, stored.Remedy)
	return &shown
}

const alreadyRollingBack = "the rotation is already rolling back"

// RotationRefusals is for the commands that rotate a cluster's CA.
var RotationRefusals = Refusals{
	"retired": {"the rotation cannot roll back, because nodes may have stopped trusting the old CA",
		"let the rotation finish; to return to the old CA, start a new rotation to it"},
	"undoing":        {alreadyRollingBack, "follow it with `csm rotation status`"},
	"bad-exceptions": {message: "a pause takes no exceptions"},
	"member-up": {"a running node cannot be set aside, because it would lose the connections to its peers",
		"see what delays it with `csm why NODE`, or stop its Cassandra first"},
	"rotation-phase": {message: "the old CA can be retired only in phase reissued, when every node serves a certificate of the new CA"},
	"plan-stale": {"the plan is outdated: the cluster's nodes, ports, clients or trusted CAs have changed",
		"review the plan again, and confirm its new hash"},
}

// SystemRotationRefusals is for the commands that rotate the system CA.
var SystemRotationRefusals = Refusals{
	"retired": {"the rotation cannot roll back, because the old root is already retired",
		"let the rotation finish; to change the root again, start a new rotation"},
	"undoing":        {alreadyRollingBack, "follow it with `csm rotation status --system`"},
	"bad-exceptions": {message: "only resume and retire take exceptions"},
	"rotation-phase": {message: "the old root can be retired only in phase reissued, when every identity uses the new root"},
	"plan-hash":      {message: "the plan is outdated: the controllers, agents or administrators have changed"},
}

// RolloutRefusals is for the commands that start and control a rollout.
var RolloutRefusals = Refusals{
	"step-of-rotation": {message: "only a rotation can start a rollout of this kind"},
	"no-rollback":      {message: "a rollout of this kind rolls back only with its rotation"},
	"plan-stale": {"the plan is outdated: the cluster's nodes or stores have changed",
		"run `csm rollout plan` again, and start the new plan"},
}

// ClaimRefusals is for an agent's claim of a move.
var ClaimRefusals = Refusals{
	"rotation-phase": {message: "this change of the store needs a CA rotation that is in the matching phase"},
}
