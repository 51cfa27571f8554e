package stored

import (
	"maps"
	"path"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Change is one write of a resource in Apply.
type Change struct {
	Name string
	// Revision is the one that the proposer has read. Only Update and Save compare it.
	Revision uint64
	// Set holds the values to store. The write adds the standard columns that the Kind reads: name, tenant, cluster, create_ms,
	// create_revision, update_ms and revision.
	Set Columns
	// Details, Before and After go into the audit event, so they hold no secret.
	Details, Before, After events.Values
}

// Create stores a new resource. It refuses a name that exists.
func (k *Kind[T]) Create(a *state.Apply, c Change) error {
	switch _, found, err := k.revision(a, c.Name); {
	case err != nil:
		return err
	case found:
		return k.exists(c.Name)
	}
	return k.insert(a, c)
}

// Update changes a resource. It refuses unless the resource exists with c.Revision.
func (k *Kind[T]) Update(a *state.Apply, c Change) error {
	switch revision, found, err := k.revision(a, c.Name); {
	case err != nil:
		return err
	case !found || revision != c.Revision:
		return k.Changed(c.Name)
	}
	return k.update(a, c)
}

// Save is Create if c.Revision is 0, and otherwise Update.
func (k *Kind[T]) Save(a *state.Apply, c Change) error {
	if c.Revision == 0 {
		return k.Create(a, c)
	}
	return k.Update(a, c)
}

// Put creates a resource, or changes it whatever its revision is.
func (k *Kind[T]) Put(a *state.Apply, c Change) error {
	switch _, found, err := k.revision(a, c.Name); {
	case err != nil:
		return err
	case found:
		return k.update(a, c)
	}
	return k.insert(a, c)
}

// Delete deletes a resource with its dependents. It refuses a name that does not exist.
func (k *Kind[T]) Delete(a *state.Apply, c Change) error {
	if err := k.Require(a, c.Name); err != nil {
		return err
	}
	k.Announce(a, state.Deleted, c.Name)
	c.record(a, k.Deleted)
	return k.deleteRows(a, c.Name)
}

// Require returns NotFound unless the resource exists.
func (k *Kind[T]) Require(a *state.Apply, name string) error {
	_, found, err := k.revision(a, name)
	if err == nil && !found {
		return k.NotFound(name)
	}
	return err
}

// Deleter returns the handler of a command C that only deletes the resource that it names.
func Deleter[C interface{ GetName() string }, T any](k *Kind[T]) func(*state.Apply, C) error {
	return func(a *state.Apply, c C) error { return k.Delete(a, Change{Name: c.GetName()}) }
}

// Announce wakes the watches of a resource. Only a handler that writes the table by itself calls it.
func (k *Kind[T]) Announce(a *state.Apply, verb state.Verb, name string) {
	a.Touch(verb, name)
	if k.Signal != "" {
		a.Touch(state.Signalled, k.Signal)
	}
}

// revision does not decode the row, because Apply must not depend on how a release reads it.
func (k *Kind[T]) revision(a *state.Apply, name string) (revision uint64, found bool, err error) {
	column := "0"
	if k.Columns(new(T))["revision"] != nil {
		column = "revision"
	}
	found, err = state.Found(a.QueryRow(`SELECT `+column+` FROM `+k.Table+` WHERE name = ?`, name).Scan(&revision))
	return revision, found, err
}

func (k *Kind[T]) insert(a *state.Apply, c Change) error {
	var siblings int
	if err := a.QueryRow(`SELECT count(*) FROM `+k.Table+` WHERE `+state.Below("name"), path.Dir(c.Name)).Scan(&siblings); err != nil {
		return err
	}
	if siblings >= k.Max {
		return k.tooMany(path.Dir(c.Name))
	}
	now, index := a.Now.UnixMilli(), int64(a.Index)
	names, values := k.withStandard(c.Set, Columns{"name": c.Name, "tenant": events.TenantOf(c.Name), "cluster": resource.Parent(c.Name),
		"create_ms": now, "create_revision": index, "update_ms": now, "revision": index}).sorted()
	k.Announce(a, state.Created, c.Name)
	c.record(a, k.Created)
	_, err := a.Exec(`INSERT INTO `+k.Table+` (`+strings.Join(names, ", ")+`) VALUES (?`+strings.Repeat(", ?", len(names)-1)+`)`, values...)
	return err
}

func (k *Kind[T]) update(a *state.Apply, c Change) error {
	names, values := k.withStandard(c.Set, Columns{"update_ms": a.Now.UnixMilli(), "revision": int64(a.Index)}).sorted()
	k.Announce(a, state.Updated, c.Name)
	c.record(a, k.Updated)
	_, err := a.Exec(`UPDATE `+k.Table+` SET `+strings.Join(names, " = ?, ")+` = ? WHERE name = ?`, append(values, c.Name)...)
	return err
}

// withStandard returns set with those of the standard columns that the table has.
func (k *Kind[T]) withStandard(set, standard Columns) Columns {
	declared := k.Columns(new(T))
	maps.DeleteFunc(standard, func(column string, _ any) bool { return declared[column] == nil })
	maps.Copy(standard, set)
	return standard
}

func (k *Kind[T]) deleteRows(a *state.Apply, name string) error {
	for entry := range strings.FieldsSeq(k.Table + ".name " + k.Dependents) {
		table, column, _ := strings.Cut(entry, ".")
		if _, err := a.Exec(`DELETE FROM `+table+` WHERE `+column+` = ?`, name); err != nil {
			return err
		}
	}
	if k.OnDelete == nil {
		return nil
	}
	return k.OnDelete(a, name)
}

func (k *Kind[T]) deleteTenant(a *state.Apply, tenant string) error {
	names, err := state.Collect(a.Context(), a.Querier(), state.Text,
		`SELECT name FROM `+k.Table+` WHERE `+state.Below("name")+` ORDER BY name`, resource.Tenant(tenant))
	for _, name := range names {
		k.Announce(a, state.Deleted, name)
		if err := k.deleteRows(a, name); err != nil {
			return err
		}
	}
	return err
}

func (c Change) record(a *state.Apply, t events.Type) {
	if t.Name == "" {
		return
	}
	e := t.On(c.Name).Changed(c.Before, c.After)
	for name, value := range c.Details {
		e = e.With(name, value)
	}
	a.Record(e)
}
