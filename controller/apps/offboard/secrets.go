package offboard

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// The audit events that show who got a secret. The log has them also for what happened under an earlier release.
const (
	bundleDownloaded, bundleLinked = "bundle.download", "bundle.link"
	// passwordsSent may repeat passwords that the ring already has. passwordsSet names only those that it has replaced.
	passwordsSent, passwordsSet = "migration.roles", "database.set-logins"
)

// maxEvents bounds one search. Beyond it the answer would be a guess, so it is an error.
const maxEvents = 20_000

// SecretsSeen returns the database passwords, bundles and keys of applications that one of a person's accounts has got, and that still
// work. After an error it returns those that it has found.
func (s Service) SecretsSeen(ctx context.Context, accounts []string) ([]person.SeenSecret, error) {
	passwords, passwordsErr := s.passwordsSeen(ctx, accounts)
	bundles, bundlesErr := s.bundlesSeen(ctx, accounts)
	keys, keysErr := s.keysSeen(ctx, accounts)
	logins, loginsErr := s.loginsMade(ctx, accounts)
	return slices.Concat(passwords, logins, bundles, keys), errors.Join(passwordsErr, loginsErr, bundlesErr, keysErr)
}

// requestedBy selects the newest valid certificate of each file that one of the accounts ?1 requested, at the time ?2.
// The actor of a client certificate is a SPIFFE ID.
const requestedBy = `SELECT 'tenants/' || tenant || '/certificates/' || lower(hex(sha256)) FROM (
	SELECT c.tenant, c.sha256, max(c.seq) AS seq FROM certificates c LEFT JOIN lineages l USING (sha256)
	WHERE c.not_after > ?2 AND c.state = 'active' AND c.node = '' AND c.tenant <> '' AND EXISTS (SELECT 1 FROM json_each(?1)
		WHERE value = coalesce(l.requester, c.actor) OR coalesce(l.requester, c.actor) GLOB 'spiffe://*/admin/' || replace(value, 'certificate:', ''))
	GROUP BY coalesce(l.origin, c.sha256)) ORDER BY seq DESC LIMIT ?3`

// maxRequested bounds the certificates that one answer reads from the ledger.
const maxRequested = 1000

// keysSeen assumes that the requester of a certificate has its key. Her copy could renew itself like the application's.
func (s Service) keysSeen(ctx context.Context, accounts []string) (seen []person.SeenSecret, _ error) {
	if !s.Store.InForce(state.Release13) { // until then, her files stop renewing
		return nil, nil
	}
	subjects, err := json.Marshal(accounts)
	if err != nil {
		return nil, err
	}
	names, err := state.Select(ctx, s.Store, state.Text, requestedBy, string(subjects), s.Clock.Now().UnixMilli(), maxRequested)
	if err != nil {
		return nil, fmt.Errorf("find the requested certificates: %w", err)
	}

	applications := access.NewApplications(s.Store)
	for _, name := range names {
		c, err := s.Ledger.Get(ctx, name)
		if err != nil {
			return seen, fmt.Errorf("read %s: %w", name, err)
		}
		app, err := applications.OfIssued(ctx, c)
		if err != nil {
			return seen, fmt.Errorf("find the application of %s: %w", name, err)
		}

		if id := resource.Last(name)[:16]; app != nil {
			seen = append(seen, person.SeenSecret{Resource: name, Command: "csm certificate revoke " + id + " --why keyCompromise" + tenantFlag(name),
				Label: "the key of a certificate of " + resource.Last(app.Name) + ", which needs a new one first"})
		}
	}

	if len(names) == maxRequested {
		return seen, fmt.Errorf("the person has requested more than %d valid certificates", maxRequested)
	}
	return seen, nil
}

func isBy(accounts []string, e events.Event) bool {
	return slices.Contains(accounts, person.SubjectOf(e.Actor)) || slices.Contains(accounts, e.OnBehalfOf)
}

// search returns the successful events that match any of the filters, newest first.
func (s Service) search(ctx context.Context, filters ...events.Filter) (all []events.Event, _ error) {
	for _, f := range filters {
		f.Result = events.OK
		for query := (audit.Query{Filter: f, Limit: 1000}); ; {
			some, next, err := s.Audit.Search(ctx, query)
			if err != nil {
				return nil, err
			}
			if all = append(all, some...); len(all) > maxEvents {
				return nil, fmt.Errorf("more than %d events of the type %s", maxEvents, f.Type)
			}
			if query.Token = next; next == "" {
				break
			}
		}
	}

	slices.SortStableFunc(all, func(a, b events.Event) int { return cmp.Compare(b.Revision, a.Revision) })
	return all, nil
}

func (s Service) bundlesSeen(ctx context.Context, accounts []string) (seen []person.SeenSecret, _ error) {
	open, err := state.Read(ctx, s.Store, bundle.ListOpen)
	if err != nil || len(open) == 0 {
		return nil, err
	}

	var filters []events.Filter
	for _, account := range accounts {
		actor := strings.TrimPrefix(account, "certificate:") // its actor is a SPIFFE ID that ends in this name
		filters = append(filters, events.Filter{Actor: actor, Type: bundleDownloaded}, events.Filter{Actor: actor, Type: bundleLinked})
	}
	downloads, err := s.search(ctx, filters...)
	if err != nil {
		return nil, fmt.Errorf("find the downloads of bundles: %w", err)
	}

	gotRole := map[string]bool{} // no two versions have the same role
	for _, e := range downloads {
		gotRole[e.Details["role"]] = gotRole[e.Details["role"]] || isBy(accounts, e)
	}

	for _, b := range open {
		at := slices.IndexFunc(b.Versions, func(v bundle.Version) bool { return v.State.Works() && !v.Leaked && gotRole[v.Role] })
		if at < 0 || b.Application == "" {
			continue
		}

		id := resource.Last(b.Name)
		seen = append(seen, person.SeenSecret{Resource: b.Name, Label: "version " + strconv.Itoa(int(b.Versions[at].Number)) + " of the bundle " + id,
			Command: "csm bundle renew " + id + " --leaked" + tenantFlag(b.Name)})
	}
	return seen, nil
}

func (s Service) passwordsSeen(ctx context.Context, accounts []string) (seen []person.SeenSecret, _ error) {
	connections, err := s.Database.Connections(ctx)
	if err != nil || len(connections) == 0 {
		return nil, err
	}
	changes, err := s.search(ctx, events.Filter{Type: passwordsSent}, events.Filter{Type: passwordsSet})
	if err != nil {
		return nil, fmt.Errorf("find the changes of passwords: %w", err)
	}

	for _, c := range connections {
		known := knownPasswords(c.Cluster, accounts, changes)
		if len(known) == 0 {
			continue
		}

		owned, err := s.Database.OwnedRoles(ctx, c.Cluster)
		if err != nil {
			return nil, err
		}
		known = slices.DeleteFunc(known, func(name string) bool {
			canLogIn := func(r database.Role) bool { return r.Name == name && r.Live() && r.Login }
			return !slices.Contains(c.Status.Superusers(), name) && !slices.ContainsFunc(owned, canLogIn)
		})
		if len(known) == 0 {
			continue
		}

		id, command := resource.Last(c.Cluster), "csm db change-passwords -c "+resource.Last(c.Cluster)+tenantFlag(c.Cluster)
		for _, role := range known {
			command += " --role " + shell.Join(role)
		}
		seen = append(seen, person.SeenSecret{Resource: c.Cluster, Label: "the passwords of " + few.Join(known, shownItems) + " in " + id,
			Command: command})
	}
	return seen, nil
}

// knownPasswords returns the roles of a cluster whose present password one of the accounts has sent. changes are newest first.
func knownPasswords(cluster string, accounts []string, changes []events.Event) []string {
	known, replaced := map[string]bool{}, map[string]bool{}
	for _, e := range changes {
		if !strings.HasPrefix(e.Resource, cluster+"/") {
			continue
		}

		roles := strings.Fields(e.Details["roles"])
		for _, role := range roles {
			if isBy(accounts, e) && !replaced[role] {
				known[role] = true
			}
			replaced[role] = replaced[role] || e.Type == passwordsSet
		}

		if superuser := e.Details["superuser"]; superuser != "" && isBy(accounts, e) && !replaced[superuser] {
			known[superuser] = true
		}
	}
	return slices.Sorted(maps.Keys(known))
}

func tenantFlag(name string) string {
	if tenant := events.TenantOf(name); tenant != resource.DefaultTenant {
		return " -T " + tenant
	}
	return ""
}
