package systemcli

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/health/older"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// voidedApproval is an open approval that upgraded controllers do not honour.
type voidedApproval struct {
	Name      string `json:"name"`
	State     string `json:"state"`
	Requester string `json:"requester"`
}

// isVoided recognizes the approval of a certificate or bundle by release 18a3b283, whose approver did not see the whole
// certificate. The stored plan decides, because releases that are named by their commit have no order.
func isVoided(a api.Approval) bool {
	return a.Action == plan.Issue && older.OmitsUsages(a.Plan.Effects)
}

// listVoided runs in csm, because the first plan comes from an earlier controller that cannot know what its successor voids.
func listVoided(s *cli.Session) (voided []voidedApproval, err error) {
	for _, state := range []string{"approved", "pending"} {
		open, _, _, err := cli.List(s, op.ListApprovals(resource.Tenant("-")).With(op.Filter(fmt.Sprintf("state=%q", state))), 0)
		if fault.Is(err, fault.NotFound) || fault.HasReason(err, "not-upgraded") { // the old release has no approvals
			return nil, nil
		}
		if err != nil {
			return voided, fmt.Errorf("list %s approvals: %w", state, err)
		}

		for _, a := range open {
			if isVoided(a) {
				voided = append(voided, voidedApproval{Name: a.Name, State: a.State, Requester: a.Requester})
			}
		}
	}
	return voided, nil
}

// printPlan prints the voided approvals, then the plan. They are no findings, which would stop an upgrade script.
func printPlan(s *cli.Session, raw json.RawMessage, text string) error {
	voided, err := listVoided(s)
	if err != nil {
		s.Say("warning: it is unknown which approvals the upgrade voids: %v", err)
	}
	if len(voided) == 0 {
		return s.Print(ui.View{Object: raw, Prose: true, Text: text})
	}

	fields := map[string]any{"voidedApprovals": voided}
	if err := json.Unmarshal(raw, &fields); err != nil {
		return fmt.Errorf("decode the plan: %w", err)
	}
	if raw, err = json.Marshal(fields); err != nil {
		return fmt.Errorf("encode the plan: %w", err)
	}

	var b strings.Builder
	b.WriteString("the upgrade voids these approvals; once a controller is upgraded, cancel them and request them again:\n")
	for _, a := range voided {
		fmt.Fprintf(&b, "  - %s\n", ui.OneLine(a.Name+": "+a.State+", requested by "+a.Requester+
			" in tenant "+resource.Segment(a.Name, "tenants")))
	}
	return s.Print(ui.View{Object: raw, Prose: true, Text: b.String() + "\n" + text})
}
