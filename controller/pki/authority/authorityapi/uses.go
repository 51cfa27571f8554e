package authorityapi

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// AuthorityUse is something that stops working when an authority ends.
type AuthorityUse struct {
	Kind   string `json:"kind" example:"cluster" doc:"cluster, port, ledger, acme-directory, application, database or certificate"`
	Name   string `json:"name,omitempty" doc:"missing in an entry that stands for several"`
	Detail string `json:"detail,omitempty"`
	Remedy string `json:"remedy" doc:"how to move it to another authority, called NEW"`
	// Permission lets a caller see Name.
	Permission string `json:"-"`
}

// visibleUses replaces the uses that the caller may not read by one entry for each kind, so that the CA does not look unused.
func (s *api) visibleUses(ctx context.Context, authority string) (out []AuthorityUse, err error) {
	all, err := s.UsedBy(ctx, authority)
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

// countUses summarises uses by kind, as in "cluster: 2, port: 3".
func countUses(uses []AuthorityUse) string {
	var kinds []string
	counts, more := map[string]int{}, map[string]string{}
	for _, u := range uses {
		if !slices.Contains(kinds, u.Kind) {
			kinds = append(kinds, u.Kind)
		}
		if u.Name == "" {
			more[u.Kind] = " or more"
		} else {
			counts[u.Kind]++
		}
	}
	for i, kind := range kinds {
		kinds[i] = fmt.Sprintf("%s: %d%s", kind, counts[kind], more[kind])
	}
	return strings.Join(kinds, ", ")
}
