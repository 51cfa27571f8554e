package access

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
	"github.com/cassandra-security-manager/csm/controller/platform/state/watched"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Application is a registered application.
type Application struct {
	rbac.Application
	Description            string
	CreateTime, UpdateTime time.Time
	Revision               uint64
	// SelfRenewal lets its bundles and certificates renew themselves.
	SelfRenewal bool
	// AllowNodeNames lets its certificates have the names and addresses of nodes.
	AllowNodeNames bool
}

// RegisteredBySecuring is the description of an application that securing has registered. It shows that the role of the same name
// was made for the application. It is stored, so it must not change.
const RegisteredBySecuring = "Registered when its cluster was secured"

// ApplicationName returns the full name of an application.
func ApplicationName(tenant, id string) string {
	return resource.Tenant(tenant) + "/applications/" + id
}

// ApplicationsIn returns the applications of a tenant, or all for rest.SystemScope, sorted by name.
func ApplicationsIn(ctx context.Context, q state.Querier, scope string) ([]Application, error) {
	if scope == rest.SystemScope {
		return selectApplications(ctx, q, `ORDER BY name`)
	}
	return selectApplications(ctx, q, `WHERE scope = ? ORDER BY name`, scope)
}

// ReadApplication returns one application.
func ReadApplication(ctx context.Context, q state.Querier, name string) (Application, error) {
	found, err := selectApplications(ctx, q, `WHERE name = ?`, name)
	if err != nil {
		return Application{}, err
	}
	if len(found) == 0 {
		return Application{}, fault.New(fault.NotFound, "no-application", "there is no application %.200q", name).
			Do("`csm app list` shows them")
	}
	return found[0], nil
}

// ExistedAt reports whether the application existed at a time. An older key, account or bundle is not its own.
func (app *Application) ExistedAt(t time.Time) bool { return !t.Before(app.CreateTime) }

// ReadApplicationAsOf returns the application that had a name at a time, unless it has been deleted since.
func ReadApplicationAsOf(ctx context.Context, q state.Querier, name string, t time.Time) (Application, error) {
	app, err := ReadApplication(ctx, q, name)
	if err == nil && !app.ExistedAt(t) {
		return Application{}, fault.New(fault.NotFound, "no-application", "the application %s was deleted, and a new one has its name",
			resource.Last(name)).Do("revoke what the deleted application has left, and create it again")
	}
	return app, err
}

func selectApplications(ctx context.Context, q state.Querier, clauses string, args ...any) ([]Application, error) {
	allowNodeNames := "false"
	if on, err := state.InForce(ctx, q, state.Release13); err != nil {
		return nil, err
	} else if on {
		allowNodeNames = "allow_node_names"
	}

	return state.Collect(ctx, q, func(r state.Scanner) (a Application, err error) {
		err = r.Scan(&a.Name, &a.Description, (*stringList)(&a.Owners), (*stringList)(&a.DNS), (*stringList)(&a.IPs),
			(*stringList)(&a.URIs), &a.Authority, (*stringList)(&a.Templates), state.Millis(&a.CreateTime), state.Millis(&a.UpdateTime),
			&a.Revision, &a.SelfRenewal, &a.AllowNodeNames)
		return a, err
	}, `SELECT name, description, owners, dns, ips, uris, authority, templates, create_time, update_time, revision,
		self_renewal, `+allowNodeNames+` FROM applications `+clauses, args...)
}

// ApplicationNames is like ApplicationsIn, but returns only the full names.
func ApplicationNames(ctx context.Context, store state.Viewer, scope string) ([]string, error) {
	if scope == rest.SystemScope {
		return state.Select(ctx, store, state.Text, `SELECT name FROM applications ORDER BY name`)
	}
	return state.Select(ctx, store, state.Text, `SELECT name FROM applications WHERE scope = ? ORDER BY name`, scope)
}

// ReadApplications returns those of the named applications that exist, sorted by name.
func ReadApplications(ctx context.Context, store state.Viewer, names []string) ([]Application, error) {
	return state.Read(ctx, store, func(ctx context.Context, q state.Querier) ([]Application, error) {
		return selectApplications(ctx, q, `WHERE name IN (SELECT value FROM json_each(?)) ORDER BY name`, stringList(names).String())
	})
}

// IndexByTenant returns an index for the ID of each tenant that has one of the applications.
func IndexByTenant(all []Application) map[string]*rbac.Index {
	indexes := map[string]*rbac.Index{}
	for i := range all {
		tenant := resource.Segment(all[i].Name, "tenants")
		if indexes[tenant] == nil {
			indexes[tenant] = &rbac.Index{}
		}
		indexes[tenant].Add(&all[i].Application)
	}
	return indexes
}

// Applications reads applications from memory.
type Applications struct {
	read   Reader
	loaded watched.Value[loadedApplications]
}

type loadedApplications struct {
	byName   map[string]*Application
	byTenant map[string]*rbac.Index
}

// NewApplications returns an Applications that follows the state.
func NewApplications(read Reader) *Applications {
	return &Applications{read: read}
}

func (a *Applications) current(ctx context.Context) (loadedApplications, error) {
	return a.loaded.Get(a.read, accessChanges, func(loadedApplications) (loadedApplications, error) {
		return state.Read(ctx, a.read, loadApplications)
	})
}

func loadApplications(ctx context.Context, q state.Querier) (loadedApplications, error) {
	all, err := ApplicationsIn(ctx, q, rest.SystemScope)
	if err != nil {
		return loadedApplications{}, err
	}

	byName := make(map[string]*Application, len(all))
	for i := range all {
		byName[all[i].Name] = &all[i]
	}
	return loadedApplications{byName, IndexByTenant(all)}, nil
}

// Named returns the applications that are among a Reach's scopes. The caller must not change them.
func (a *Applications) Named(ctx context.Context, reach rest.Reach) (named []*Application, err error) {
	loaded, err := a.current(ctx)
	for _, scope := range reach {
		if app := loaded.byName[scope]; app != nil {
			named = append(named, app)
		}
	}
	return named, err
}

// Owning returns the application of a tenant that owns a leaf certificate with these names, or nil.
func (a *Applications) Owning(ctx context.Context, tenant string, names certificate.Names, cn string) (*Application,
	error) {
	loaded, err := a.current(ctx)
	if app := loaded.byTenant[tenant].Owning(names, cn); app != nil {
		return loaded.byName[app.Name], nil
	}
	return nil, err
}

// OfIssued is Owning for a certificate in the ledger. Those of nodes, CAs and CSM itself belong to no application.
func (a *Applications) OfIssued(ctx context.Context, c *ledger.Certificate) (*Application, error) {
	names, commonName := namesOfIssued(c)
	return a.Owning(ctx, c.Tenant, names, commonName)
}

// OwnsIssued is Owns for a certificate in the ledger.
func (app *Application) OwnsIssued(c *ledger.Certificate) bool {
	return c.Tenant == resource.Segment(app.Name, "tenants") && app.Owns(namesOfIssued(c))
}

// namesOfIssued returns no names for a certificate that cannot be an application's, or whose body is withheld.
func namesOfIssued(c *ledger.Certificate) (_ certificate.Names, commonName string) {
	if c.Node != "" || c.Identity != "" {
		return certificate.Names{}, ""
	}
	if id, err := identity.Parse(c.Actor); err == nil && id.Kind == identity.Controller { // for its own port, or a gateway that it serves
		return certificate.Names{}, ""
	}

	leaf, err := c.Parsed()
	if err != nil || leaf.IsCA {
		return certificate.Names{}, ""
	}
	return certificate.OfCertificate(leaf), leaf.Subject.CommonName
}

// Scopes returns a filter for the ledger that finds all certificates of the application, and others that share a name with it.
func (app *Application) Scopes() *ledger.Scopes {
	return &ledger.Scopes{Names: map[string][]string{resource.Segment(app.Name, "tenants"): app.Names()}}
}

// tenantApplications spares Apply from decoding all applications of a tenant for each new one.
var tenantApplications = derived.List[Application]{Name: "applications", From: map[string]string{"applications": "name"},
	Child: func(app *Application) string { return app.Name },
	Read: func(ctx context.Context, q state.Querier, first, last string) ([]Application, error) {
		return selectApplications(ctx, q, `WHERE name BETWEEN ? AND ? ORDER BY name`, first, last)
	}}

func applySetApplication(a *state.Apply, c *clusterv1.SetApplication) (*clusterv1.Empty, error) {
	app := Application{Description: c.Description, CreateTime: a.Now, Application: rbac.Application{Name: c.Name,
		Owners: c.Owners, DNS: c.Dns, IPs: c.Ips, URIs: c.Uris, Authority: c.Authority, Templates: c.Templates}}
	app.SelfRenewal = c.SelfRenewal
	app.AllowNodeNames = c.AllowNodeNames && a.InForce(state.Release13)
	if err := checkApplication(&app); err != nil {
		return nil, err
	}
	scope := resource.Parent(c.Name)
	others, err := tenantApplications.Of(a.Context(), a.Querier(), scope)
	if err != nil {
		return nil, err
	}
	var old *Application
	if i := slices.IndexFunc(others, func(o Application) bool { return o.Name == c.Name }); i >= 0 {
		old, app.CreateTime, app.Revision = &others[i], others[i].CreateTime, others[i].Revision
	} else if err := checkRoom(a, "applications", "applications", "scope", scope); err != nil {
		return nil, err
	}
	if err := checkRevision(c.Name, app.Revision, c.Revision); err != nil {
		return nil, err
	}
	for _, other := range others {
		if name := app.Overlap(&other.Application); other.Name != c.Name && name != "" {
			return nil, fault.New(fault.Conflict, "name-taken", "%.300s overlaps the names of the application %s", name,
				resource.Last(other.Name)).Do("a name belongs to one application; remove it there, or add an owner there")
		}
	}
	return &clusterv1.Empty{}, storeApplication(a, old, app)
}

func checkApplication(app *Application) error {
	tenant, id := resource.Segment(app.Name, "tenants"), resource.Last(app.Name)
	if err := resource.CheckID("tenant", tenant); err != nil {
		return err
	}
	if app.Name != ApplicationName(tenant, id) {
		id = app.Name
	}
	if err := resource.CheckID("application", id); err != nil {
		return err
	}
	for _, owner := range app.Owners {
		if _, err := rbac.ParseSubject(owner); err != nil {
			return err
		}
	}
	return app.Normalise()
}

// storeApplication writes an application. old is nil if it is new.
func storeApplication(a *state.Apply, old *Application, app Application) error {
	_, err := a.Exec(`INSERT OR REPLACE INTO applications (name, scope, description, owners, dns, ips, uris, authority,
		templates, create_time, update_time, revision) VALUES (?,?,?,?,?,?,?,?,?,?,?,?)`,
		app.Name, resource.Parent(app.Name), app.Description, stringList(app.Owners).String(), stringList(app.DNS).String(),
		stringList(app.IPs).String(), stringList(app.URIs).String(), app.Authority, stringList(app.Templates).String(),
		app.CreateTime.UnixMilli(), a.Now.UnixMilli(), int64(a.Index))
	if err == nil && app.SelfRenewal {
		_, err = a.Exec(`UPDATE applications SET self_renewal = 1 WHERE name = ?`, app.Name)
	}
	if err == nil && app.AllowNodeNames {
		_, err = a.Exec(`UPDATE applications SET allow_node_names = 1 WHERE name = ?`, app.Name)
	}
	verb := state.Updated
	if old == nil {
		verb = state.Created
	}
	changed(a, verb, applicationSet.On(app.Name).Changed(old.values(), app.values()))
	return err
}

// ApplicationHook ends what a higher package stores for a deleted application. It runs in Apply.
type ApplicationHook func(a *state.Apply, app Application) error

// ByName returns the hook for a function that needs only the application's full name.
func ByName(forget func(a *state.Apply, application string) error) ApplicationHook {
	return func(a *state.Apply, app Application) error { return forget(a, app.Name) }
}

type applicationHooks []ApplicationHook

func (hooks applicationHooks) applyDelete(a *state.Apply, c *clusterv1.DeleteApplication) (*clusterv1.Empty, error) {
	old, err := ReadApplication(a.Context(), a.Querier(), c.Name)
	if err != nil {
		return nil, err
	}
	_, err = a.Exec(`DELETE FROM applications WHERE name = ?`, c.Name)
	changed(a, state.Deleted, applicationDeleted.On(c.Name).Changed(old.values(), nil))
	for _, forget := range hooks {
		if err == nil {
			err = forget(a, old)
		}
	}
	return &clusterv1.Empty{}, err
}

// DeleteAPIKeysOf is the ApplicationHook for the API keys that are limited to an application.
func DeleteAPIKeysOf(a *state.Apply, app Application) error {
	return login.DeleteScopedAPIKeys(a, app.Name, ForgetSubject)
}

// disown removes a subject from the owners of all applications.
func disown(a *state.Apply, subject string, successor ...string) error {
	owned, err := selectApplications(a.Context(), a.Querier(),
		`WHERE EXISTS (SELECT 1 FROM json_each(owners) WHERE value = ?) ORDER BY name`, subject)
	for _, old := range owned {
		app := old
		app.Owners = slices.DeleteFunc(slices.Clone(old.Owners), func(owner string) bool { return owner == subject })
		if len(successor) > 0 {
			app.Owners = slices.Compact(slices.Sorted(slices.Values(append(app.Owners, successor...))))
		}
		if err == nil {
			err = storeApplication(a, &old, app)
		}
	}
	return err
}
