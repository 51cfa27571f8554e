package restriction

import (
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Width is how much a scope contains. The values are stored.
type Width uint32

// The widths, from the narrowest.
const (
	Nowhere Width = iota
	Cluster
	Tenant
	System
)

func (w Width) String() string {
	return [...]string{"nothing", "the cluster", "the tenant", "the system"}[min(w, System)]
}

// Level is the standing of a caller towards one resource. The zero Level is the lowest.
type Level struct {
	// Scope is where the caller holds the operation's permission.
	Scope Width
	// Officer is where the caller is a security officer or an administrator.
	Officer Width
}

// Message returns the level for a command's envelope.
func (l Level) Message() *clusterv1.RestrictionLevel {
	return &clusterv1.RestrictionLevel{Scope: uint32(l.Scope), Officer: uint32(l.Officer)}
}

// Kind is a kind of restriction. The values are stored, and users see them.
type Kind string

// The kinds.
const (
	Freeze     Kind = "freeze"
	Suspension Kind = "suspension"
	Hold       Kind = "legal hold"
)

// Restriction is a freeze of a scope, the suspension of a node, or a legal hold.
type Restriction struct {
	Kind Kind
	// Name is the full name of the scope, the node or the hold.
	Name  string
	Level Level
}

// CheckLift returns an error unless a caller of this level may lift, replace or bypass the restriction.
func (r Restriction) CheckLift(caller Level) error {
	if caller.Scope >= r.Level.Scope && caller.Officer >= r.Level.Officer {
		return nil
	}
	what, who := "the "+string(r.Kind)+" of "+r.Name, "a user with a role on "+r.Level.Scope.String()
	if r.Kind == Hold {
		what = "the legal hold " + resource.Last(r.Name)
	}
	if r.Level.Officer != Nowhere {
		who = "a security officer or administrator of " + max(r.Level.Officer, r.Level.Scope).String()
	}
	return fault.New(fault.Refused, "restricted-from-above", "%s was placed from a higher level, and this would end or change it", what).
		Do("ask %s to lift it", who)
}
