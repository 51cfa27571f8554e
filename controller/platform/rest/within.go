package rest

import (
	"context"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Selects reports whether name is in the scope of a list: the system, a tenant or a cluster, where "-" stands for any.
func Selects(scope, name string) bool {
	if scope == SystemScope {
		return true
	}
	want, have := strings.Split(scope, "/"), strings.Split(name, "/")
	return len(have) >= len(want) && slices.EqualFunc(want, have[:len(want)],
		func(w, h string) bool { return w == h || w == "-" })
}

// Within returns the parts of a cluster's name that the Reach covers. The tenant and the cluster may be "-". A part names
// one cluster, or all clusters of one tenant with "-". Parts do not overlap.
func (r Reach) Within(cluster string) []string {
	if r.Covers(cluster) {
		return []string{cluster}
	}
	var parts []string
	for _, scope := range r {
		part := scope
		if resource.Parent(scope) == "" {
			part = scope + "/clusters/" + resource.Last(cluster)
		} else if r.Covers(resource.Parent(scope)) {
			continue
		}
		if Selects(cluster, part) {
			parts = append(parts, part)
		}
	}
	return parts
}

// PagedWithin is Paged for a Filtered list of clusters or of things in clusters, sorted by name. It calls ask for each
// part of cluster that the caller may see, so that neither the items nor the page token show any other part. ask returns
// up to size items whose names follow after, and whether there are more.
func PagedWithin[S, T any](ctx context.Context, s *API, l List, cluster string, each func(S) T, name func(S) string,
	ask func(part, after string, size int) (items []S, more bool, err error)) (*PageOutput[T], error) {
	reach, err := ReachOf(ctx, RequestOf(ctx).permission)
	if err != nil {
		return nil, err
	}
	return Paged(ctx, s, l, each, func(after string) (all []S, next string, err error) {
		incomplete := false
		for _, part := range reach.Within(cluster) {
			items, more, err := ask(part, after, l.Size())
			if err != nil {
				return nil, "", err
			}
			all, incomplete = append(all, items...), incomplete || more
		}
		if all, next = SlicePage(ByName(all, name), name, l.Size(), after); incomplete && len(all) > 0 {
			next = name(all[len(all)-1])
		}
		return all, next, nil
	})
}
