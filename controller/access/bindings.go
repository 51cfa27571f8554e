package access

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Binding is a stored role binding.
type Binding struct {
	rbac.Binding
	Name       string
	CreatedBy  string
	CreateTime time.Time
	// Inactive is set while the subject is a revoked certificate holder. A new certificate brings the binding back.
	Inactive bool
}

// BindingName returns the resource name of a binding. It depends only on the binding, so granting twice is harmless.
func BindingName(b rbac.Binding) string {
	sum := sha256.Sum256([]byte(b.Subject + "\x00" + b.Role))
	return b.Scope + "/roleBindings/" + hex.EncodeToString(sum[:12])
}

// holderBindings selects a binding for each certificate holder of a state without bindings. A holder without a row in
// person_roles is an administrator there.
const holderBindings = `SELECT ` + holderSubject + ` AS subject,
	coalesce(role, 'administrator') AS role, 'system' AS scope, 'upgrade' AS created_by, create_time
	FROM admins LEFT JOIN person_roles ON person = name`

// isRevoked is the condition that the subject in a column is a revoked certificate holder.
func isRevoked(column string) string {
	return `EXISTS (SELECT 1 FROM admins WHERE state <> 'active' AND ` + column + ` GLOB 'certificate:*'
		AND name = 'system/admins/' || substr(` + column + `, length('certificate:') + 1))`
}

// Bindings returns all bindings.
func Bindings(ctx context.Context, q state.Querier) ([]Binding, error) {
	return selectBindings(ctx, q, `TRUE`)
}

// BindingsIn returns the bindings within a tenant, or all for "" and "-". A subject, if given, narrows them.
func BindingsIn(ctx context.Context, store state.Viewer, tenant, subject string) ([]Binding, error) {
	where, args := `TRUE`, []any{}
	if subject != "" {
		where, args = `subject = ?`, append(args, subject)
	}
	if scope := resource.Tenant(tenant); tenant != "" && tenant != "-" {
		where, args = where+` AND (scope = ? OR scope > ? AND scope < ?)`, append(args, scope, scope+"/", scope+"0")
	}

	return state.Read(ctx, store, func(ctx context.Context, q state.Querier) ([]Binding, error) {
		return selectBindings(ctx, q, where, args...)
	})
}

func selectBindings(ctx context.Context, q state.Querier, where string, args ...any) ([]Binding, error) {
	return state.Collect(ctx, q, func(r state.Scanner) (b Binding, err error) {
		err = r.Scan(&b.Subject, &b.Role, &b.Scope, &b.CreatedBy, state.Millis(&b.CreateTime), state.Millis(&b.ExpireTime), &b.Inactive)
		b.Name = BindingName(b.Binding)
		return b, err
	}, `SELECT subject, role, scope, created_by, create_time, expire_time, `+isRevoked("b.subject")+`
		FROM role_bindings b WHERE `+where+` ORDER BY 1, 2, 3`, args...)
}

func applyGrant(a *state.Apply, c *clusterv1.GrantRole) (*clusterv1.Empty, error) {
	b := rbac.Binding{Subject: c.Subject, Role: c.Role, Scope: c.Scope}
	if c.LifetimeMs == 0 {
		return &clusterv1.Empty{}, bind(a, b)
	}
	b.ExpireTime = state.Time(a.Now.UnixMilli() + c.LifetimeMs)
	return &clusterv1.Empty{}, KeepAdministrator(a, func() error { return bind(a, b) })
}

// Grant binds a subject to a role, inside another command. The caller must have checked rbac.Rights.MayPassOn.
func Grant(a *state.Apply, subject, role, scope string) error {
	return bind(a, rbac.Binding{Subject: subject, Role: role, Scope: scope})
}

func bind(a *state.Apply, b rbac.Binding) error {
	if err := checkBinding(a, b); err != nil {
		return err
	}
	if exists, err := hasBinding(a, b); err != nil {
		return err
	} else if exists {
		moved, err := setExpiry(a, b)
		if moved {
			changed(a, state.Updated, bindingEvent(roleGranted, b))
		}
		return err
	}
	if err := checkRoom(a, "role_bindings", "role bindings", "scope", b.Scope); err != nil {
		return err
	}
	if _, err := a.Exec(`INSERT INTO role_bindings (subject, role, scope, created_by, create_time) VALUES (?,?,?,?,?)`,
		b.Subject, b.Role, b.Scope, a.Envelope.GetActor(), a.Now.UnixMilli()); err != nil {
		return err
	}
	changed(a, state.Created, bindingEvent(roleGranted, b))
	_, err := setExpiry(a, b)
	return err
}

func checkBinding(a *state.Apply, b rbac.Binding) error {
	if _, err := rbac.ParseSubject(b.Subject); err != nil {
		return err
	}
	if err := rbac.CheckScope(b.Scope); err != nil || rbac.IsBuiltIn(b.Role) {
		return err
	}
	if !rest.Contains(RoleScope(b.Role), b.Scope) {
		return NoRole(b.Role)
	}
	_, err := customRole(a.Context(), a.Querier(), b.Role)
	return err
}

func hasBinding(a *state.Apply, b rbac.Binding) (exists bool, err error) {
	err = a.QueryRow(`SELECT EXISTS (SELECT 1 FROM role_bindings WHERE subject = ? AND role = ? AND scope = ?)`,
		b.Subject, b.Role, b.Scope).Scan(&exists)
	return exists, err
}

func applyRevokeRole(a *state.Apply, c *clusterv1.RevokeRole) (*clusterv1.Empty, error) {
	b := rbac.Binding{Subject: c.Subject, Role: c.Role, Scope: c.Scope}
	if exists, err := hasBinding(a, b); err != nil {
		return nil, err
	} else if !exists {
		return nil, fault.New(fault.NotFound, "no-binding", "%.100s does not have the role %s on %s", b.Subject,
			resource.Last(b.Role), b.Scope).Do("`csm access list` shows the bindings and their scopes")
	}
	return &clusterv1.Empty{}, KeepAdministrator(a, func() error {
		return unbind(a, `subject = ? AND role = ? AND scope = ?`, b.Subject, b.Role, b.Scope)
	})
}

// unbind deletes the bindings that match a condition.
func unbind(a *state.Apply, where string, args ...any) error {
	all, err := state.Collect(a.Context(), a.Querier(), func(r state.Scanner) (b rbac.Binding, err error) {
		err = r.Scan(&b.Subject, &b.Role, &b.Scope)
		return b, err
	}, `SELECT subject, role, scope FROM role_bindings WHERE `+where+` ORDER BY 1, 2, 3`, args...)
	if err != nil {
		return err
	}
	for _, b := range all {
		changed(a, state.Deleted, bindingEvent(roleRevoked, b))
	}
	_, err = a.Exec(`DELETE FROM role_bindings WHERE `+where, args...)
	return err
}

// ForgetSubject removes a subject's bindings, group memberships and ownerships, so that a later user of the same name
// inherits nothing. Call it in the command that deletes a user or an API key. It refuses for the last administrator.
func ForgetSubject(a *state.Apply, subject string) error {
	forget := func() error {
		if err := unbind(a, `subject = ?`, subject); err != nil {
			return err
		}
		if err := leaveGroups(a, subject); err != nil {
			return err
		}
		return disown(a, subject)
	}
	if kind, _, _ := strings.Cut(subject, ":"); kind == rbac.APIKey || kind == rbac.TrustRule { // never the last administrator
		return forget()
	}
	return KeepAdministrator(a, forget)
}

// deleteTenant deletes the bindings, roles and applications of a tenant, so that a later one of the same name inherits
// nothing. It runs in the command that deletes the tenant.
func deleteTenant(a *state.Apply, tenant string) error {
	scope := resource.Tenant(tenant)
	from, to := scope+"/", scope+"0" // '0' follows '/'
	if err := unbind(a, `scope = ? OR scope >= ? AND scope < ?`, scope, from, to); err != nil {
		return err
	}
	for i, table := range []string{"custom_roles", "applications"} {
		deleted := []events.Type{roleDeleted, applicationDeleted}[i]
		names, err := state.Collect(a.Context(), a.Querier(), scanString,
			`SELECT name FROM `+table+` WHERE name >= ? AND name < ? ORDER BY name`, from, to)
		if err != nil {
			return err
		}
		for _, name := range names {
			changed(a, state.Deleted, deleted.On(name))
		}
		if _, err := a.Exec(`DELETE FROM `+table+` WHERE name >= ? AND name < ?`, from, to); err != nil {
			return err
		}
	}
	return nil
}
