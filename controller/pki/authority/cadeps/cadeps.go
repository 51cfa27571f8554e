// Package cadeps describes what depends on a CA, for every feature that ends, changes or reports one.
//
// Package cafinder finds the uses. This package holds their type and their wording, so that lower layers can ask for them.
package cadeps

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Internode is the kind of a cluster's internode ports, if they have a peer CA.
const Internode = "internode"

// AuthorityUse is something that stops working when an authority ends.
type AuthorityUse struct {
	Kind    string                `json:"kind" example:"cluster" doc:"cluster, internode, port, ledger, acme-directory, application, database or certificate; for the system CA: controller or agents"`
	Case    string                `json:"case,omitempty" example:"rotation" doc:"for a cluster: rotation while one runs, or cql-ca if it was chosen for the CQL ports"`
	Name    string                `json:"name,omitempty" doc:"missing in an entry that stands for several"`
	Detail  string                `json:"detail,omitempty"`
	Remedy  string                `json:"remedy" doc:"how to move it to another authority, called NEW"`
	Command *health.RemedyCommand `json:"command,omitempty" doc:"the command of the remedy, if it has one"`
	// Permission lets a caller see Name.
	Permission string `json:"-"`
	// Issuer is the full name of the one issuer that it depends on. It is empty if any issuer of the authority may sign for it.
	Issuer string `json:"-"`
}

// A Finder returns what depends on a CA: an authority or one of its issuers, by its full name. Callers must not change the result.
type Finder func(ctx context.Context, ca string) ([]AuthorityUse, error)

// Visible replaces the uses that the caller may not read by one entry for each kind, so that the CA does not look unused.
func (find Finder) Visible(ctx context.Context, ca string) (out []AuthorityUse, err error) {
	all, err := find(ctx, ca)
	for _, u := range all {
		reach, err := rest.ReachOf(ctx, u.Permission)
		if err != nil {
			return nil, err
		}
		if u.Name != "" && !reach.Covers(u.Name) {
			u = AuthorityUse{Kind: u.Kind, Detail: "needs the permission " + u.Permission, Remedy: "ask an administrator"}
		}
		out = append(out, u)
	}
	return slices.Compact(out), err
}

// maxNamed limits the names in one line of a plan.
const maxNamed = 10

// Describe returns the lines of a plan that name the visible uses, one for each kind.
func (find Finder) Describe(ctx context.Context, ca string) ([]string, error) {
	all, err := find.Visible(ctx, ca)
	if err != nil {
		return nil, fmt.Errorf("find what depends on %s: %w", ca, err)
	}

	id := resource.Last(ca)
	if resource.Segment(ca, "issuers") != "" {
		id = resource.Last(resource.Parent(ca)) + "/" + id
	}
	if len(all) == 0 {
		return []string{"CSM knows of nothing that depends on the CA " + id}, nil
	}

	var lines []string
	for _, kind := range kindsOf(all) {
		var names []string
		others := "and %d more"
		for _, u := range all {
			if u.Kind != kind {
				continue
			}
			if names = append(names, cmp.Or(u.Detail, resource.Last(u.Name))); u.Name == "" {
				others = "and at least %d more"
			}
		}

		if more := len(names) - maxNamed; more > 0 {
			names = append(names[:maxNamed], fmt.Sprintf(others, more))
		}
		lines = append(lines, fmt.Sprintf("depends on the CA %s: %s %s", id, kind, strings.Join(names, "; ")))
	}
	return lines, nil
}

// AddTo adds the lines of Describe to a plan. They are no part of its hash, because uses come and go.
func (find Finder) AddTo(ctx context.Context, p *plan.Plan, ca string) error {
	lines, err := find.Describe(ctx, ca)
	p.Effects = append(p.Effects, lines...)
	return err
}

// Count summarises uses by kind, as in "cluster: 2, port: 3".
func Count(all []AuthorityUse) string {
	counts, more := map[string]int{}, map[string]string{}
	for _, u := range all {
		if u.Name == "" {
			more[u.Kind] = " or more"
		} else {
			counts[u.Kind]++
		}
	}

	kinds := kindsOf(all)
	for i, kind := range kinds {
		kinds[i] = fmt.Sprintf("%s: %d%s", kind, counts[kind], more[kind])
	}
	return strings.Join(kinds, ", ")
}

func kindsOf(all []AuthorityUse) (kinds []string) {
	for _, u := range all {
		if !slices.Contains(kinds, u.Kind) {
			kinds = append(kinds, u.Kind)
		}
	}
	return kinds
}
