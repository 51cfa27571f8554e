// Package protection stores which protections a cluster must have, and compares them with what its agents report.
// README.md explains the design.
//
// The list shrinks only by Lower, which records a security event. A protection counts as tested only by a recent attempt on
// every node. A loss stays reported until an agent reports its end.
package protection

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// rules lists each protection after the one that it needs.
var rules = nodeconfig.AllProtections

// extras are the protections that a cluster has only by choice. All of them came with state.Release13.
var extras = nodeconfig.ProtectionNames(func(p *nodeconfig.Protection) bool { return p.IsExtra })

// Names returns all protections.
func Names() (names []string) {
	for _, r := range rules {
		names = append(names, r.Name)
	}
	return names
}

// CheckNames refuses a name that is not a protection.
func CheckNames(names []string) error {
	for _, name := range names {
		if !slices.Contains(Names(), name) {
			return fault.New(fault.Invalid, "bad-protection", "%.40q is not a protection", name).Do("use %s", strings.Join(Names(), ", "))
		}
	}
	return nil
}

// Effective returns the names in the order of the rules, without those that lack the protection that they need.
func Effective(names []string) (out []string) {
	for _, r := range rules {
		if slices.Contains(names, r.Name) && (r.Needs == "" || slices.Contains(out, r.Needs)) {
			out = append(out, r.Name)
		}
	}
	return out
}

// withNeeded adds the protections that the named ones need.
func withNeeded(names []string) []string {
	out := slices.Clone(names)
	for _, r := range slices.Backward(rules) {
		if slices.Contains(out, r.Name) {
			out = append(out, r.Needs)
		}
	}
	return Effective(out)
}

func without(names, removed []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(removed, name) })
}

// Lowered returns the protections that end with the named ones.
func Lowered(required, names []string) []string {
	return without(required, Effective(without(required, names)))
}
