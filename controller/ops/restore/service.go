package restore

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// Service reviews and resumes a restored system.
type Service struct {
	feature.Env
	Database *database.Service
	// Health supplies what the ledger's keyspace and the archive's bucket have shown.
	Health *health.Sources
	// Backups says where to look for newer backups.
	Backups *backup.Backups
	// CannotRenew reports the clusters that depend on a CA which cannot sign in the restored state.
	CannotRenew func(context.Context) ([]health.Condition, error)
	// Waiting describes the work that waits during a hold, one line for each feature.
	Waiting []string
}

// RestoreReport says what differs from the backup, and what the system does when it resumes.
type RestoreReport struct {
	State       string           `json:"state" enum:"none,held,resumed,rehearsal" doc:"none: the system was not restored"`
	Source      string           `json:"source,omitempty" example:"backup 20261122t043000z-1842"`
	RestoreTime time.Time        `json:"restoreTime,omitzero"`
	EndedAccess []RestoreFinding `json:"endedAccess,omitempty" doc:"how far the record of ended access reaches, and what the restore has ended again"`
	Differences []RestoreFinding `json:"differences,omitempty" doc:"what nodes, rings and stores know that the backup does not"`
	Unfinished  []RestoreFinding `json:"unfinished,omitempty" doc:"the processes that were under way in the backup"`
	Waiting     []string         `json:"waiting,omitempty" doc:"the kinds of work that start when the system resumes"`
	Repeat      []string         `json:"repeat,omitempty" doc:"lost changes that CSM cannot see, and how to repeat them"`

	EndedAccessTime time.Time `json:"endedAccessTime,omitzero" doc:"until when the record of ended access is complete; absent without a record"`

	Disconnected int `json:"disconnected,omitempty" doc:"how many nodes have no connected agent, so that their differences are unknown"`

	// Version changes with what Resume would do, but not when an agent reconnects or a count grows.
	Version string `json:"-"`
}

// RestoreFinding is one line of the report.
type RestoreFinding struct {
	Severity string `json:"severity" enum:"error,warning,info"`
	Message  string `json:"message"`
	Next     string `json:"next" doc:"what CSM does when it resumes, or what you have to do"`
}

var repeatByHand = []string{
	"freezes, legal holds, released clusters, stricter templates, policies and approval rules, and changes of `csm backup settings`",
	"incidents that began after the backup and have ended: `csm notify resolve CHANNEL KEY`",
}

// Report compares the state with what nodes, rings and stores show now.
func (s Service) Report(ctx context.Context) (RestoreReport, error) {
	status, err := state.Read(ctx, s.Store, restored.Read)
	if err != nil || status.Index == 0 {
		return RestoreReport{State: "none"}, err
	}
	r := RestoreReport{State: "resumed", Source: status.Source, RestoreTime: status.Time, Repeat: repeatByHand}
	if err := s.addEndedAccess(ctx, status, &r); err != nil {
		return r, err
	}
	if status.Held {
		r.State, r.Waiting = "held", s.Waiting
		if r.Unfinished, err = s.unfinished(ctx, status); err != nil {
			return r, err
		}
	}
	if s.Rehearsal {
		r.State, r.Differences = "rehearsal", []RestoreFinding{{health.Info,
			"unknown: a rehearsal reaches no node, ring or store", "a real restore compares them with the backup"}}
		return r, nil
	}
	rings, err := s.compareRings(ctx, status)
	if err != nil {
		return r, err
	}
	r.Version = fmt.Sprint(status.Index, status.Held)
	for _, ring := range rings {
		r.Differences = append(r.Differences, ring.findings...)
		r.Disconnected += ring.disconnected
		if f := ring.follow; f != nil {
			r.Version += fmt.Sprintf(" %s %s %x", f.Cluster, f.Authority, f.Retired)
		}
	}
	holders, err := s.holderFindings(ctx, status)
	if err != nil {
		return r, err
	}
	stranded, err := s.CannotRenew(ctx)
	if err != nil {
		return r, err
	}
	for _, c := range stranded {
		r.Differences = append(r.Differences, RestoreFinding{c.Severity, c.Message, c.Remedy})
	}
	roles, err := s.compareRoles(ctx)
	r.Differences = slices.Concat(s.newerBackups(ctx, status), r.Differences, roles, holders, s.storeFindings(ctx))
	return r, err
}

// Settle ends the backup's rollouts, migrations and claims, once after each restore.
func (s Service) Settle(ctx context.Context) error {
	status, err := state.Read(ctx, s.Store, restored.Read)
	if err != nil || !status.Held || status.Settled {
		return err
	}
	return s.propose(ctx, "", "restore", &clusterv1.SettleRestore{})
}

// Resume lets the state follow the rings, and ends the hold. It can be repeated for nodes that return later.
func (s Service) Resume(ctx context.Context, actor string) error {
	status, err := state.Read(ctx, s.Store, restored.Read)
	switch {
	case err != nil:
		return err
	case status.Index == 0:
		return errNotRestored()
	}
	if err := s.propose(ctx, "", actor, &clusterv1.SettleRestore{}); err != nil {
		return err
	}
	rings, err := s.compareRings(ctx, status)
	if err != nil {
		return err
	}
	for _, ring := range rings {
		if ring.follow == nil {
			continue
		}
		if err := s.propose(ctx, ring.follow.Cluster, actor, ring.follow); err != nil {
			return err
		}
	}
	return s.propose(ctx, "", actor, &clusterv1.ResumeRestore{})
}

func (s Service) propose(ctx context.Context, about, actor string, command proto.Message) error {
	_, err := s.Log.Propose(ctx, state.Proposal{Command: command, Actor: actor, Tenant: resource.Segment(about, "tenants")})
	return err
}

// maxNamed limits the names in one line of the report.
const maxNamed = 8

func listNames(names []string) string { return few.Join(slices.Compact(names), maxNamed) }

// appendNamed adds a finding that ends in a list of names, unless the list is empty.
func appendNamed(list []RestoreFinding, severity, what string, names []string, next string) []RestoreFinding {
	if len(names) == 0 {
		return list
	}
	return append(list, RestoreFinding{severity, what + ": " + listNames(names), next})
}

// displayName returns the IDs in a resource name, such as acme/prod/n1.
func displayName(name string) string {
	parts := strings.Split(strings.TrimPrefix(name, "system/"), "/")
	var ids []string
	for i := 1; i < len(parts); i += 2 {
		ids = append(ids, parts[i])
	}
	return strings.TrimPrefix(strings.Join(ids, "/"), resource.DefaultTenant+"/")
}
