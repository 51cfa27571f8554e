package assess

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// A finding stores at most maxPlaces places of at most maxPlace characters.
const maxPlaces, maxPlace = 8, 400

// severityPoints is the part of a risk score that comes from the rule.
var severityPoints = map[string]int{"low": 10, "medium": 25, "high": 50, "critical": 75}

func riskOf(r *catalog.Rule, s *Subject) int {
	risk := severityPoints[r.Severity]
	for _, reason := range s.Exposure {
		risk += reason.Points
	}
	return risk
}

func violationOf(r *catalog.Rule, s *Subject) compliance.Violation {
	risk := riskOf(r, s)
	v := compliance.Violation{Rule: r.ID, Title: r.Title, Problem: r.Problem, Resource: s.Resource, Label: clip.Runes(s.Label, 200),
		Owner: clip.Runes(s.Owner, 200), Evidence: r.Evidence(s.shownFacts(), nil), Advice: r.Advice,
		Risk: risk, Level: compliance.LevelOf(risk),
		Source: clip.Runes(s.Source, 200), ObserveTime: s.observeTime(), Unconfirmed: clip.Runes(s.Unknown, 200)}
	v.Reasons = append([]compliance.RiskReason{{Points: severityPoints[r.Severity], Reason: "the rule's severity is " + r.Severity}},
		s.Exposure...)
	if i := slices.IndexFunc(r.Actions, func(action string) bool { return s.Targets[action] != "" }); i >= 0 {
		v.Remedy = &compliance.ProposedStep{Action: r.Actions[i], Target: s.Targets[r.Actions[i]]}
	}
	places := slices.Compact(slices.Sorted(slices.Values(s.Places)))
	for _, place := range places[:min(len(places), maxPlaces)] {
		v.Places = append(v.Places, clip.Runes(place, maxPlace))
	}
	return v
}
