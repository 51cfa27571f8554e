package content

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/assess"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ops/report/sections"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// survey is an assessment with everything that it looked at.
type survey struct {
	compliance.Assessment
	// evidence holds the subjects of each rule, by the rule's ID.
	evidence map[string][]compliance.RuleEvidence
	scope    scope
	ports    []sections.Port
	// sampled says why only the samples of the recorded assessment are known. It is empty otherwise.
	sampled string
}

// survey assesses the tenant now, so that results and evidence are of one moment. It keeps only the profile, unless that is empty.
func (r Reader) survey(ctx context.Context, profile string) (survey, error) {
	recorded, err := r.Assessment(ctx, profile)
	if err != nil {
		return survey{}, err
	}
	if r.Assessor == nil {
		return sample(recorded, "its user lacks the permission "+ReadInventory), nil
	}
	s := survey{evidence: map[string][]compliance.RuleEvidence{}, scope: scope{}}
	assessor := *r.Assessor
	assessor.Certificates, assessor.Sources = s.watch(assessor.Certificates), slices.Clone(assessor.Sources)
	for i, source := range assessor.Sources {
		assessor.Sources[i] = s.watch(source)
	}
	kept := map[compliance.Result]int{}
	all, err := assessor.Survey(ctx, r.Tenant, func(rule string, e compliance.RuleEvidence) {
		if kept[e.Result]++; kept[e.Result] <= sections.MaxEvidence || len(s.evidence[rule]) < sections.PrintedEvidence {
			s.evidence[rule] = append(s.evidence[rule], e)
		}
	})
	if fault.HasReason(err, keyring.ReasonElsewhere) {
		return sample(recorded, "this controller is outside the tenant's regions"), nil
	}
	if err != nil {
		return s, err
	}
	if s.ports, err = r.ports(ctx); err != nil {
		return s, err
	}
	s.Assessment, err = keepProfile(all, profile)
	return s, err
}

// watch returns a source that also adds its subjects to the scope.
func (s *survey) watch(source assess.Source) assess.Source {
	return func(ctx context.Context, tenant string, now time.Time, take func(*assess.Subject)) error {
		return source(ctx, tenant, now, func(subject *assess.Subject) {
			if !subject.Gone {
				s.scope.addSubject(subject, now)
			}
			take(subject)
		})
	}
}

func sample(a compliance.Assessment, reason string) survey {
	s := survey{Assessment: a, evidence: map[string][]compliance.RuleEvidence{},
		sampled: "The report holds only a sample of each rule's subjects, because " + reason + ". The counts cover all subjects."}
	for _, rule := range a.Rules {
		s.evidence[rule.ID] = rule.Evidence
	}
	return s
}
