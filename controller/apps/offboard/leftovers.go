package offboard

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/login/username"
	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// Release 1.2 left these behind. An upgrade must not cut off what may still be in use, so a person ends them.
var (
	accessOrphaned = health.Define(health.Kind{Type: "access-orphaned", Scope: health.Cluster, Severity: health.Warning,
		Check: health.CheckSafety, Advice: true, Exposes: true, Doc: "A bundle or a login of a deleted application still works."})
	personHalfEnded = health.Define(health.Kind{Type: "person-half-ended", Scope: health.System, Severity: health.Warning,
		Check: health.CheckSafety, Advice: true, Runbook: "person-leaves",
		Doc: "An earlier release ended one account of a person, and another one still works."})
)

// An orphan is a bundle or a login whose application is deleted.
type orphan struct {
	label, command string
	action         health.Action
}

// orphanConditions returns at most one condition for each cluster.
func (s Service) orphanConditions(ctx context.Context) ([]health.Condition, error) {
	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (out []health.Condition, _ error) {
		clusters, err := state.Collect(ctx, q, state.Text, `SELECT DISTINCT b.cluster FROM bundles b LEFT JOIN applications a
			ON a.name = b.application WHERE b.application <> '' AND coalesce(a.create_time > b.created_ms, true) ORDER BY 1`)
		if err != nil {
			return nil, fmt.Errorf("find the bundles of deleted applications: %w", err)
		}

		for _, cluster := range clusters {
			all, err := readOrphans(ctx, q, cluster)
			if err != nil {
				return nil, fmt.Errorf("read the orphans of %s: %w", cluster, err)
			}
			if len(all) > 0 {
				out = append(out, describeOrphans(cluster, all))
			}
		}
		return out, nil
	})
}

// readOrphans finds a login through the record of a bundle that had it, because nothing else remembers a deleted application.
func readOrphans(ctx context.Context, q state.Querier, cluster string) (all []orphan, _ error) {
	bundles, err := bundle.OfCluster(ctx, q, cluster)
	if err != nil {
		return nil, err
	}

	deleted := map[string]bool{}
	for _, b := range bundles {
		if b.Application == "" {
			continue
		}

		app, err := access.ReadApplication(ctx, q, b.Application)
		if fault.Is(err, fault.NotFound) {
			deleted[b.Application] = true
		} else if err != nil {
			return nil, err
		}
		if id := resource.Last(b.Name); len(b.Live()) > 0 && (deleted[b.Application] || !app.ExistedAt(b.CreateTime)) {
			all = append(all, orphan{"the bundle " + id, "csm bundle revoke " + id, health.OpenBundle.On(b.Name)})
		}
	}
	if len(deleted) == 0 {
		return all, nil
	}

	owned, err := database.ReadOwnedRoles(ctx, q, cluster)
	for _, name := range slices.Sorted(maps.Keys(deleted)) {
		var app access.Application
		app.Name = name
		for _, r := range relatedRoles(app, owned, bundles) {
			isLeft := r.Login && (r.fate == dropped || r.fate == sharedLogin)
			if isLeft && !isNewerThanBundles(r.Role, name, bundles) {
				all = append(all, orphan{"the login " + r.Name,
					"csm db revoke --role " + shell.Join(r.Name) + " -c " + resource.Last(cluster), health.OpenDatabase})
			}
		}
	}
	return all, err
}

// isNewerThanBundles reports whether CSM created a role after an application's last bundle, and so for another purpose.
func isNewerThanBundles(r database.Role, application string, bundles []bundle.Bundle) bool {
	return !r.Declaration().FromSecuring && !slices.ContainsFunc(bundles, func(b bundle.Bundle) bool {
		return b.Application == application && !b.Newest().CreateTime.Before(r.CreateTime)
	})
}

func describeOrphans(cluster string, all []orphan) health.Condition {
	var labels []string
	for _, o := range all {
		labels = append(labels, o.label)
	}

	c := accessOrphaned.On(cluster, "a deleted application can still get in with %s", few.Join(labels, shownItems))
	c.Affected = len(all)
	return c.Fix("end each, the first with {}; its plan names who still uses it", all[0].command).Via(all[0].action)
}

// halfEndedConditions reports the accounts that ended before the upgrade, and have not changed since. Disabling the user again
// confirms the state, also with --only-this-account.
func (s Service) halfEndedConditions(ctx context.Context) ([]health.Condition, error) {
	if !s.Store.InForce(state.Release13) { // until then, no command could end the other accounts
		return nil, nil
	}

	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (out []health.Condition, _ error) {
		ended, err := state.Collect(ctx, q, state.Text, `SELECT subject FROM earlier_leavers l WHERE
			EXISTS (SELECT 1 FROM login_users WHERE id = l.user AND revision = l.revision AND disabled_by = 'administrator')
			OR EXISTS (SELECT 1 FROM admins WHERE name = 'system/admins/' || substr(subject, length('certificate:') + 1)
				AND revision = l.revision AND l.user = '') ORDER BY 1`)
		if err != nil {
			return nil, fmt.Errorf("read the earlier leavers: %w", err)
		}

		for _, subject := range ended {
			working, err := s.workingAccounts(ctx, q, subject)
			if err != nil {
				return nil, fmt.Errorf("read the other accounts of %s: %w", subject, err)
			}
			if len(working) > 0 {
				out = append(out, describeHalfEnded(subject, working))
			}
		}
		return out, nil
	})
}

// workingAccounts returns the subjects of a person that can still log in, followed by her roles from directory groups.
func (s Service) workingAccounts(ctx context.Context, q state.Querier, subject string) (working []string, _ error) {
	accounts, err := person.Own(ctx, q, subject)
	if err != nil {
		return nil, err
	}

	for _, account := range accounts {
		_, err := access.Resolve(ctx, q, account, "", s.Clock.Now())
		if err == nil {
			working = append(working, account)
		} else if !fault.Is(err, fault.NotFound) && !fault.Is(err, fault.Unauthenticated) {
			return nil, err
		}
	}

	logins, err := database.GroupRolesOf(ctx, q, subject)
	for _, r := range logins {
		working = append(working, "the role "+r.Name+" in "+resource.Segment(r.FullName, "clusters"))
	}
	return working, err
}

func describeHalfEnded(subject string, working []string) health.Condition {
	const message = "%s has ended, but the same person still has %s"
	if id := username.IDOfSubject(subject); id != "" {
		return personHalfEnded.On(login.UserPrefix+id, message, subject, few.Join(working, shownItems)).
			Fix("run {}; if the person stays, add --only-this-account", "csm user disable "+login.UserPrefix+id)
	}

	name := strings.TrimPrefix(subject, "certificate:")
	return personHalfEnded.On(resource.Admin(name), message, subject, few.Join(working, shownItems)).
		Do("run `csm-controller admin revoke " + name + " --reason ...` on a controller; if the person stays, give her a new certificate there")
}
