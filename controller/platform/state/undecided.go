package state

import (
	"google.golang.org/protobuf/proto"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// Until the upgrade from 1.2.0 is finalized, every controller decides in Apply, because a leader of 1.2.0 sends no decision.
// Delete this file with the gate Release13.

func (a *Apply) decideUnlessFinalized() error {
	if a.InForce(Release13) {
		return nil
	}
	return a.decide()
}

// DecideInApply makes a further decision on what the command has stored so far, as 1.2.0 does within one command. The caller
// stores the result. Once Release13 is in force, the leader must make that decision in a command of its own.
func DecideInApply[D proto.Message](a *Apply, decide func(*Deciding) (D, error)) (D, error) {
	decision := &clusterv1.Decision{Routine: a.routine}
	result, err := decide(a.deciding(decision))
	if err != nil {
		return result, err
	}
	return result, a.adopt(decision)
}

// Sentence returns the text to store. Until the upgrade from 1.2.0 is finalized, that is the text which 1.2.0 stores.
func (d *Deciding) Sentence(text, released string) string {
	if d.InForce(Release13) {
		return text
	}
	return released
}
