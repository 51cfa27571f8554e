package keyring

import (
	"bytes"
	"context"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// EventBind is the audit event of a change of a tenant's regions.
var EventBind = events.Type{Name: "tenant.bind", Severity: events.High, Security: true,
	Doc: "A tenant was bound to regions, or its binding was changed or removed."}

// A BindGuard runs in Apply and may refuse to bind an existing tenant to regions.
type BindGuard func(ctx context.Context, q state.Querier, tenant string) error

// BindModule registers the command that changes the regions of a tenant. It needs Module and the table of members.
func BindModule(guards ...BindGuard) state.Module {
	return state.Module{Name: "residency", Commands: func(r *state.Registry) {
		state.Handle(r, func(a *state.Apply, c *clusterv1.BindTenant) (*clusterv1.Empty, error) {
			for i := 0; i < len(guards) && len(c.Regions) > 0; i++ {
				if err := guards[i](a.Context(), a.Querier(), c.Tenant); err != nil {
					return nil, err
				}
			}
			return bindTenant(a, c)
		})
		r.Audit(&clusterv1.BindTenant{}, EventBind)
	}}
}

// BindNewTenant binds a tenant in the command that creates it, so that none of its keys is ever wrapped elsewhere.
func BindNewTenant(a *state.Apply, tenant string, regions []string) error {
	_, err := setRegions(a, tenant, regions, false)
	return err
}

func bindTenant(a *state.Apply, c *clusterv1.BindTenant) (*clusterv1.Empty, error) {
	before, err := setRegions(a, c.Tenant, c.Regions, true)
	if err != nil {
		return nil, err
	}
	b, err := shareTenantKeys(a, c.Tenant, c.Wraps)
	if err != nil {
		return nil, err
	}
	if len(b.Holders) == 0 {
		return nil, fault.New(fault.Stale, "dek-rotated", "no controller in these regions would have all keys of tenant %s", c.Tenant).
			Do("try again")
	}
	a.Touch(state.Updated, b.scope())
	a.Record(EventBind.On(b.scope()).Changed(events.Values{"regions": strings.Join(before, ",")},
		events.Values{"regions": strings.Join(b.Regions, ",")}))
	return &clusterv1.Empty{}, nil
}

// setRegions writes a binding and returns the previous regions. hadData is false for a tenant that is being created.
func setRegions(a *state.Apply, tenant string, regions []string, hadData bool) (before []string, err error) {
	if err := resource.CheckID("tenant", tenant); err != nil {
		return nil, err
	}
	if before, err = RegionsOf(a.Context(), a.Querier(), tenant); err != nil {
		return nil, err
	}
	controllers, err := Controllers(a.Context(), a.Querier())
	if err != nil {
		return nil, err
	}
	old, next := Binding{Regions: before}, Binding{Regions: slices.Compact(slices.Sorted(slices.Values(regions)))}
	if err := checkRegions(controllers, before, next.Regions); err != nil {
		return nil, err
	}
	if err := checkShareNeverStored(a); err != nil && len(next.Regions) > 0 {
		return nil, err
	}
	var narrowed int64
	if hadData && slices.ContainsFunc(controllers, func(c Controller) bool { return old.Allows(c.Region) && !next.Allows(c.Region) }) {
		narrowed = a.Now.UnixMilli()
	}
	a.Touch(state.Signalled, BindingsChanged)
	_, err = a.Exec(`INSERT INTO tenant_bindings (tenant, regions, since_ms, narrowed_ms) VALUES (?, ?, ?, ?) ON CONFLICT (tenant)
		DO UPDATE SET regions = excluded.regions, since_ms = excluded.since_ms, narrowed_ms = max(narrowed_ms, excluded.narrowed_ms)`,
		tenant, strings.Join(next.Regions, " "), a.Now.UnixMilli(), narrowed)
	return before, err
}

// checkRegions refuses a new region that has no controller. An existing region may stay after it has lost its controllers.
func checkRegions(controllers []Controller, before, after []string) error {
	var known []string
	for _, c := range controllers {
		known = append(known, c.Region)
	}
	for _, region := range after {
		if err := resource.CheckID("region", region); err != nil {
			return err
		}
		if !slices.Contains(known, region) && !slices.Contains(before, region) {
			return fault.New(fault.Invalid, "no-controller-in-region", "there is no controller in region %s", region).
				Do("add one there first, or choose among %s", strings.Join(slices.Compact(slices.Sorted(slices.Values(known))), ", "))
		}
	}
	return nil
}

func shareDEKs(a *state.Apply, c *clusterv1.ShareDeks) (*clusterv1.Empty, error) {
	_, err := shareTenantKeys(a, c.Tenant, c.Wraps)
	return &clusterv1.Empty{}, err
}

// shareTenantKeys adds wraps of a bound tenant's keys. Once a controller in the regions has all the keys, it deletes
// the wraps of controllers outside them.
func shareTenantKeys(a *state.Apply, tenant string, wraps []*clusterv1.DekWrap) (*Binding, error) {
	for _, w := range wraps {
		if err := addSharedWrap(a, resource.Tenant(tenant), w); err != nil {
			return nil, err
		}
	}
	b, err := BindingOf(a.Context(), a.Querier(), tenant)
	if err != nil {
		return nil, err
	}
	if b == nil {
		return nil, fault.New(fault.Stale, "dek-rotated", "tenant %.63q is not bound any more", tenant).Do("try again")
	}
	if len(b.Holders) == 0 {
		return b, nil
	}
	for _, stray := range b.Strays {
		if err := deleteTenantWraps(a, *b, stray); err != nil {
			return nil, err
		}
	}
	if len(b.Regions)+len(b.Waiting) == 0 && (b.Active != "" || b.Shredded) { // the unbinding is complete
		a.Touch(state.Signalled, BindingsChanged)
		_, err = a.Exec(`DELETE FROM tenant_bindings WHERE tenant = ?`, tenant)
	}
	return b, err
}

func addSharedWrap(a *state.Apply, scope string, w *clusterv1.DekWrap) error {
	missing, err := missingDEKs(a.Context(), a.Querier(), scope, w.Recipient)
	if err != nil || !slices.Contains(missing, w.Dek) { // another holder was faster
		return err
	}
	public, err := recipientPublic(a, w.Recipient)
	if err != nil {
		return err
	}
	if public == nil || !bytes.Equal(public, w.RecipientPublic) {
		return fault.New(fault.Stale, "dek-rotated", "%s was removed, or has another key encryption key", w.Recipient).Do("try again")
	}
	a.Touch(state.Signalled, dekName(w.Dek))
	return insertAllowedWrap(a, w)
}

// insertAllowedWrap adds a wrap, unless the key is bound to other regions than the recipient's.
func insertAllowedWrap(a *state.Apply, w *clusterv1.DekWrap) error {
	allowed, err := mayReceive(a.Context(), a.Querier(), w.Dek, w.Recipient)
	if err != nil {
		return err
	}
	if !allowed {
		return fault.New(fault.Stale, "dek-rotated", "data encryption key %.64q is bound to other regions than that of %s",
			w.Dek, w.Recipient).Do("try again")
	}
	return insertWrap(a, w)
}

// deleteTenantWraps deletes a controller's wraps of a tenant's keys. If there were any, the controller may know the
// active key, so that key is retired.
func deleteTenantWraps(a *state.Apply, b Binding, controller string) error {
	res, err := a.Exec(`DELETE FROM dek_wraps WHERE recipient = ? AND dek IN (SELECT id FROM deks WHERE zone = ?)`, controller, b.scope())
	if err != nil {
		return err
	}
	if n, err := res.RowsAffected(); err != nil || n == 0 {
		return err
	}
	a.Touch(state.Signalled, BindingsChanged)
	return markRetired(a, b.Active)
}

// deleteBoundWraps calls deleteTenantWraps for every bound tenant when a controller is removed.
func deleteBoundWraps(a *state.Apply, controller string) error {
	all, err := Bindings(a.Context(), a.Querier())
	for i := 0; err == nil && i < len(all); i++ {
		err = deleteTenantWraps(a, all[i], controller)
	}
	return err
}

func markRetired(a *state.Apply, dek string) error {
	if dek == "" {
		return nil
	}
	a.Touch(state.Updated, dekName(dek))
	_, err := a.Exec(`UPDATE deks SET state = 'retired' WHERE id = ? AND state = 'active'`, dek)
	return err
}

func retireDEK(a *state.Apply, c *clusterv1.RetireDek) (*clusterv1.Empty, error) {
	var bound bool
	err := a.QueryRow(`SELECT EXISTS (SELECT 1 FROM deks JOIN tenant_bindings ON zone = 'tenants/' || tenant WHERE id = ?)`, c.Dek).Scan(&bound)
	if err != nil {
		return nil, err
	}
	if !bound {
		return nil, fault.New(fault.Stale, "dek-rotated", "data encryption key %.64q is not bound to regions", c.Dek).Do("try again")
	}
	return &clusterv1.Empty{}, markRetired(a, c.Dek)
}

// addBoundDEK stores the new active key of a bound tenant. The key must be wrapped to the recovery share and to every
// controller in the regions.
func addBoundDEK(a *state.Apply, b Binding, c *clusterv1.AddDek) error {
	switch {
	case b.Shredded:
		return errShredded(c.Scope)
	case b.Active != "":
		return fault.New(fault.Conflict, "dek-exists", "%s has a data encryption key", c.Scope)
	}
	for _, name := range slices.Concat(b.Holders, b.Waiting, []string{RecoveryRecipient}) {
		public, err := recipientPublic(a, name)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(c.Wraps, func(w *clusterv1.DekWrap) bool {
			return w.Recipient == name && bytes.Equal(w.RecipientPublic, public)
		}) {
			return fault.New(fault.Stale, "dek-rotated", "%s would be left without the new data encryption key", name).Do("try again")
		}
	}
	return insertDEK(a, c.Dek, c.Scope, c.Canary, c.Wraps)
}
