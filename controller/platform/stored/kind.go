// Package stored turns one declaration, a Kind, into the reads and writes of a resource that users create, change and delete.
//
// Every write checks the revision and the limit, wakes watches and records an audit event. The rows appear in the residency catalog,
// and are deleted with their tenant. Package storedapi serves a Kind over REST.
package stored

import (
	"cmp"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Kind declares a resource whose rows are read as T. Its full names are PARENT/Collection/ID, where the parent is the system, a tenant
// or a cluster. Apply depends on every field but the texts for people, so a released value never changes.
type Kind[T any] struct {
	// Noun is what messages call one resource. Collection is the segment of its name before the ID.
	Noun, Collection string
	// Hint is the remedy for a name that does not exist.
	Hint string
	// ExistsHint is the remedy for a name that is taken, if the resource cannot be updated.
	ExistsHint string

	// Table has the primary key "name". Columns returns the targets of Scan in a row, by column.
	Table   string
	Columns func(row *T) Columns
	// Max limits the resources of each parent.
	Max int

	// Readable and Protected are the resource's entries in the residency catalog; see state.TenantData.
	Readable, Protected string
	// Dependents are the rows that are deleted with a resource, as "table.column" separated by spaces. The column holds its name.
	Dependents string
	// OnDelete runs after a resource is deleted, alone or with its tenant. It may be nil.
	OnDelete func(a *state.Apply, name string) error

	// Created, Updated and Deleted are the types of the audit events. Without one, the command gets its default event.
	Created, Updated, Deleted events.Type
	// Signal, if set, is a name that every write signals.
	Signal  string
	Reasons Reasons
}

// Columns holds one value for each of some columns.
type Columns map[string]any

// Reasons are the reason codes of refusals. Only Missing is required. The others default to "exists", "too-many" and "etag".
type Reasons struct{ Missing, Exists, TooMany, Changed string }

// Name returns the full name of a resource, given that of its parent.
func (k *Kind[T]) Name(parent, id string) string { return parent + "/" + k.Collection + "/" + id }

// AddTo returns the module with the residency of the resource, and with its deletion when its tenant is deleted.
func (k *Kind[T]) AddTo(m state.Module) state.Module {
	tables := append([]string{k.Table}, state.TenantData{Tables: k.Dependents}.TableNames()...)
	m.TenantData = append(m.TenantData, state.TenantData{Tables: strings.Join(tables, " "), Readable: k.Readable, Protected: k.Protected})
	others := m.DeleteTenant
	m.DeleteTenant = func(a *state.Apply, tenant string) error {
		if err := k.deleteTenant(a, tenant); err != nil || others == nil {
			return err
		}
		return others(a, tenant)
	}
	return m
}

// Handle is state.Handle for a command that replies Empty. If the command is refused, its audit event has the type refused.
func Handle[C proto.Message](r *state.Registry, refused events.Type, apply func(*state.Apply, C) error) {
	state.Handle(r, func(a *state.Apply, c C) (*clusterv1.Empty, error) { return &clusterv1.Empty{}, apply(a, c) })
	if refused.Name != "" {
		var command C
		r.Audit(command, refused)
	}
}

// NotFound returns the fault for a name that does not exist.
func (k *Kind[T]) NotFound(name string) error {
	return fault.New(fault.NotFound, k.Reasons.Missing, "there is no %s %.200q", k.Noun, shortName(name)).Do("%s", k.Hint)
}

// Changed returns the fault for a resource that has another revision than the caller has read.
func (k *Kind[T]) Changed(name string) error {
	return fault.New(fault.Stale, cmp.Or(k.Reasons.Changed, "etag"), "%s has changed since you read it", name).
		Do("read it again, then repeat the change")
}

func (k *Kind[T]) exists(name string) error {
	return fault.New(fault.Conflict, cmp.Or(k.Reasons.Exists, "exists"), "the %s %s already exists", k.Noun, shortName(name)).
		Do("%s", cmp.Or(k.ExistsHint, "update it, or choose another name"))
}

func (k *Kind[T]) tooMany(collection string) error {
	return fault.New(fault.Exhausted, cmp.Or(k.Reasons.TooMany, "too-many"), "%s has reached its limit of %d", collection, k.Max).
		Do("delete one first")
}

// shortName returns ID, or CLUSTER/ID for a resource of a cluster.
func shortName(name string) string {
	return strings.TrimPrefix(resource.Short(name)+"/"+resource.Last(name), "/")
}
