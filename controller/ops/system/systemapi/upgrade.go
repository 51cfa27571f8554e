package systemapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/ops/upgrade"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cli"
)

// longUpgrade is the age at which an unfinished upgrade is a warning. Until then, being able to roll back is worth more.
const longUpgrade = 7 * 24 * time.Hour

// upgradeConditions report the progress of an upgrade.
func upgradeConditions(u consensus.Upgrade, now time.Time) []health.Condition {
	c := health.Condition{Type: "upgrade-" + u.Phase, Severity: "info", Resource: upgrade.Name, Since: u.Since,
		Remedy: "csm system plan-upgrade"}
	began := ""
	if !u.Since.IsZero() {
		began = ", since " + cli.Span(max(now.Sub(u.Since), 0))
	}
	missing := ""
	if len(u.Behind) > 0 {
		missing += "; " + strings.Join(u.Behind, ", ") + " run the old release"
	}
	if len(u.Silent) > 0 {
		missing += "; " + strings.Join(u.Silent, ", ") + " do not answer"
	}
	switch u.Phase {
	case consensus.UpgradeRolling:
		c.Message = "an upgrade is under way" + began + missing
	case consensus.UpgradeWaiting:
		c.Message, c.Remedy = "the upgrade waits to be finalized"+began+": until then the old release can be installed "+
			"again, and new features are not available",
			"csm system finalize-upgrade --reason REASON --dry-run"
	case consensus.UpgradeFinalizing:
		c.Message = "the upgrade is being finalized: the schema of the state changes" + missing
	default:
		return nil
	}
	if !u.Since.IsZero() && now.Sub(u.Since) >= longUpgrade {
		c.Severity = "warning"
	}
	return []health.Condition{c}
}

func (s *api) upgradeRoutes() {
	tags := []string{"system"}
	rest.Handle(s.API, huma.Operation{OperationID: "getUpgrade", Method: http.MethodGet, Path: "/v1/" + upgrade.Name,
		Tags: tags, Summary: "Get the plan and the progress of an upgrade"}, "upgrade:get",
		func(ctx context.Context, in *struct {
			rest.Read
			Version string `query:"version" maxLength:"64" doc:"release to be installed, as in v1.2.3; default: the newest one that a controller runs"`
		}) (*rest.Body[upgrade.UpgradePlan], error) {
			u, err := s.Members.Upgrade(ctx)
			if err != nil {
				return nil, err
			}
			return s.planOf(ctx, u, in.Version)
		})
	rest.Handle(s.API, huma.Operation{OperationID: "finalizeUpgrade", Method: http.MethodPost,
		Path: "/v1/system:finalizeUpgrade", Tags: tags,
		Summary: "Enable the new release's features; the old release cannot be installed afterwards",
		Description: "Refused while a controller runs the old release or does not answer. Repeating it changes " +
			"nothing. With validateOnly=true it returns what it would enable."}, "system:finalizeUpgrade",
		func(ctx context.Context, in *struct {
			rest.Created
			Body struct {
				Reason string `json:"reason" minLength:"1" maxLength:"1024"`
			}
		}) (*rest.Body[upgrade.UpgradePlan], error) {
			u, err := s.Members.FinalizeUpgrade(ctx, rest.Actor(ctx), in.Body.Reason)
			if err != nil && !errors.Is(err, state.ErrTried) {
				return nil, err
			}
			return s.planOf(ctx, u, "")
		})
}

// planOf builds the plan from this controller's view of the others.
func (s *api) planOf(ctx context.Context, u consensus.Upgrade, version string) (*rest.Body[upgrade.UpgradePlan], error) {
	st, err := s.Members.Status(ctx)
	if err != nil {
		return nil, err
	}
	f := upgrade.Facts{Now: s.Clock.Now(), Version: version, Quorum: st.Quorum, Phase: u.Phase, Since: u.Since,
		Opens: s.Env.Store.Opens(u.Pending)}
	for _, m := range st.Members {
		if m.State == "pending" || m.State == "approved" {
			continue // not yet a member
		}
		f.Controllers = append(f.Controllers, upgrade.Controller{Name: m.Name, Version: m.Version,
			Leader: m.Name == st.Leader, Voter: m.Voter, Reader: m.State == "reader", Reachable: m.Reachable,
			Lag: m.Lag, Clock: m.ClockOffset, DiskFree: m.DiskFree, Behind: slices.Contains(u.Behind, m.Name)})
	}
	copies, err := s.Env.Store.Copies(ctx, u.Pending)
	if err != nil {
		return nil, fmt.Errorf("measure what is copied: %w", err)
	}
	for _, c := range copies {
		f.Copies = append(f.Copies, upgrade.UpgradeCopy{Table: c.Table, Rows: c.Rows, Bytes: c.Bytes})
	}
	if f.Backup, err = s.LastBackup(ctx); err != nil {
		return nil, err
	}
	if f.Agents, err = s.Fleet.AgentVersions(ctx); err != nil {
		return nil, err
	}
	return &rest.Body[upgrade.UpgradePlan]{Body: upgrade.Make(f)}, nil
}
