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
	"github.com/cassandra-security-manager/csm/controller/platform/supported"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// longUpgrade is the age at which an unfinished upgrade is a warning. Until then, being able to roll back is worth more.
const longUpgrade = 7 * 24 * time.Hour

var (
	upgradeRolling = health.Define(health.Kind{Type: "upgrade-rolling", Scope: health.System, Severity: health.Info,
		Worst: health.Warning, Check: health.CheckControllers,
		Doc: "Some controllers still run the old release. It is a warning if that lasts."})
	upgradeWaiting = health.Define(health.Kind{Type: "upgrade-waiting", Scope: health.System, Severity: health.Info,
		Worst: health.Warning, Check: health.CheckControllers, WaitsFor: "system:finalizeUpgrade",
		Doc: "An upgrade waits to be finalized. It is a warning if that lasts."})
	upgradeFinalizing = health.Define(health.Kind{Type: "upgrade-finalizing", Scope: health.System,
		Severity: health.Info, Worst: health.Warning, Check: health.CheckControllers,
		Doc: "The schema of the state is changing. It is a warning if that lasts."})
)

// upgradeConditions report the progress of an upgrade.
func upgradeConditions(u consensus.Upgrade, now time.Time) []health.Condition {
	began := ""
	if !u.Since.IsZero() {
		began = ", since " + duration.Short(max(now.Sub(u.Since), 0))
	}
	missing := ""
	if len(u.Behind) > 0 {
		missing += "; the old release runs on " + strings.Join(u.Behind, ", ")
	}
	if len(u.Silent) > 0 {
		missing += "; no answer from " + strings.Join(u.Silent, ", ")
	}

	var c health.Condition
	switch u.Phase {
	case consensus.UpgradeRolling:
		c = upgradeRolling.On(upgrade.Name, "an upgrade is under way%s%s", began, missing).Run("csm system plan-upgrade")
	case consensus.UpgradeWaiting:
		c = upgradeWaiting.On(upgrade.Name, "the upgrade waits to be finalized%s: until then %s can be installed, "+
			"and new features are not available", began, supported.Oldest).Run("csm system finalize-upgrade --reason REASON --dry-run")
	case consensus.UpgradeFinalizing:
		c = upgradeFinalizing.On(upgrade.Name, "the upgrade is being finalized: the schema of the state changes%s", missing).
			Run("csm system plan-upgrade")
	default:
		return nil
	}
	return []health.Condition{c.From(u.Since).WorstIf(!u.Since.IsZero() && now.Sub(u.Since) >= longUpgrade)}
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
	last, err := s.LastBackup(ctx)
	if err != nil {
		return nil, err
	}
	f.Backup, f.BackupLacksKeys = last.Created, last.LacksKeys()
	if f.Agents, err = s.Fleet.AgentVersions(ctx); err != nil {
		return nil, err
	}
	return &rest.Body[upgrade.UpgradePlan]{Body: upgrade.Make(f)}, nil
}
