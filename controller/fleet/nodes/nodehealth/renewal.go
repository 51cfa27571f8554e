package nodehealth

import (
	"cmp"
	"slices"
)

// WhyNoRenewal says why a renewal that an operator requests now would not start, or returns "".
//
// It serves csm, which sees only a part of the node's facts. reported is the first obstacle that the controller has found
// in all of them. It is zero if there is none, or if the controller's release reports none.
func (n Facts) WhyNoRenewal(reported Obstacle) string {
	if reported.Code != "" && !reported.endsWithRenewal() {
		return reported.Message + "; " + reported.Remedy
	}

	return cmp.Or(firstSentence(n.membershipProblems(), isObstacle), n.explainAgent(), n.explainStop(), n.explainPush())
}

// LastInstallFailed reports whether the node's last attempt at a new certificate failed. reported is as for WhyNoRenewal.
func (n Facts) LastInstallFailed(reported Obstacle) bool {
	return reported.endsWithRenewal() || slices.ContainsFunc(n.Stores, func(s Store) bool {
		_, rolledBack := s.rolledBack()
		return rolledBack || s.State == "failed"
	})
}

// endsWithRenewal reports whether the obstacle concerns only the attempts so far, which a requested renewal starts again.
func (o Obstacle) endsWithRenewal() bool { return o.Code == gaveUp.Type || o.Code == moveRefused.Type }
