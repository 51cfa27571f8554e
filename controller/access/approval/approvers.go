package approval

import (
	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const approverTables = `
CREATE TABLE approver_counts (
  tenant TEXT PRIMARY KEY,
  approvers INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE first_approvers (
  approval TEXT PRIMARY KEY,
  first_subject TEXT NOT NULL
) STRICT, WITHOUT ROWID;
`

// countApprover reports whether a decision to approve is the last one that the rules need. It records an earlier one.
func countApprover(a *state.Apply, x Approval, c *clusterv1.DecideApproval, rules Rules) (enough bool, err error) {
	switch {
	case rules.Approvers < 2:
		return true, nil
	case x.FirstApprover == "":
		if _, err := a.Exec(`INSERT INTO first_approvers VALUES (?,?)`, x.Name, c.Subject); err != nil {
			return false, err
		}
		a.Record(x.event(eventFirst))
		return false, update(a, x.Name, `state = 'pending'`)
	}
	same, err := person.Same(a.Context(), a.Querier(), x.FirstApprover, c.Subject)
	if same {
		return false, fault.New(fault.Refused, "same-approver", "you have already approved this request, which needs two approvers").
			Do("ask another person to run `csm approval approve %s -T %s`", resource.Last(x.Name), tenantOf(x.Name))
	}
	return err == nil, err
}

// checkDistinct refuses an approved request if two of its accounts have been linked since they took part.
func checkDistinct(a *state.Apply, x Approval) error {
	pairs := [][2]string{{x.Requester, x.Decider}}
	if x.FirstApprover != "" {
		pairs = append(pairs, [2]string{x.Requester, x.FirstApprover})
	}
	if x.FirstApprover != "" && x.FirstApprover != x.Decider { // they are equal if the tenant went back to one approver
		pairs = append(pairs, [2]string{x.FirstApprover, x.Decider})
	}
	for _, pair := range pairs {
		if same, err := person.Same(a.Context(), a.Querier(), pair[0], pair[1]); err != nil {
			return err
		} else if same {
			return fault.New(fault.Refused, "same-approver", "%s and %s are one person, so the approval does not count", pair[0], pair[1]).
				Do("run `csm approval cancel %s -T %s`, then send the request again", resource.Last(x.Name), tenantOf(x.Name))
		}
	}
	return nil
}
