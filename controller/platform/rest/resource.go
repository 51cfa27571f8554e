package rest

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// Why is the request body of operations that stop or release something.
type Why struct {
	Reason string    `json:"reason" minLength:"1" maxLength:"1024" doc:"shown in the audit log, and by csm why"`
	Until  time.Time `json:"until,omitzero" required:"false" doc:"lifted by itself then"`
}

// ClusterPath is the path of what belongs to a cluster.
type ClusterPath struct {
	TenantPath
	Cluster string `path:"cluster" maxLength:"63"`
}

// Name is the full name of the cluster.
func (p ClusterPath) Name() string { return resource.Cluster(p.Tenant, p.Cluster) }

// Created holds the parameters of every POST that creates a resource.
type Created struct {
	IdempotencyKey string `header:"Idempotency-Key" maxLength:"128" doc:"a repeat with the same key gets the first answer, for 24 hours after a success"`
	ValidateOnly   bool   `query:"validateOnly" doc:"check, change nothing"`
}

// PlainList rejects filters and orderings for a list that does not support them, instead of ignoring them.
func PlainList(l List, what string) error {
	if l.Filter != "" || (l.OrderBy != "" && l.OrderBy != "name") {
		return fault.New(fault.Invalid, "bad-filter", "%s are neither filtered nor ordered", what).
			Do("leave filter and orderBy out; they come by name")
	}
	return nil
}

const maxSpan = 36500 * duration.Day

// Span parses a positive duration in a request. The empty string gives 0, and more than 100 years count as 100.
func Span(field, v string) (time.Duration, error) {
	if v == "" {
		return 0, nil
	}
	d, err := duration.Parse(v)
	if d > maxSpan || errors.Is(err, duration.ErrTooLong) && v[0] != '-' {
		return maxSpan, nil
	}
	if err == nil && d <= 0 {
		return 0, fault.New(fault.Invalid, "bad-"+field, "%s: %.40q is not a time span above zero", field, v).Do("choose a longer one")
	}
	if err != nil {
		return 0, fault.New(fault.Invalid, "bad-"+field, "%s: %.40q is not a time span", field, v).Do("write it like 30m, 1h, 720h or 30d")
	}
	return d, nil
}

// ByName sorts by name.
func ByName[T any](all []T, name func(T) string) []T {
	names, order := make([]string, len(all)), make([]int, len(all)) // a name may be costly, such as a hash
	for i, item := range all {
		names[i], order[i] = name(item), i
	}
	slices.SortFunc(order, func(a, b int) int { return strings.Compare(names[a], names[b]) })

	sorted := slices.Grow([]T(nil), len(all))
	for _, i := range order {
		sorted = append(sorted, all[i])
	}
	return sorted
}

// TenantPath is the path of what belongs to a tenant.
type TenantPath struct {
	Tenant string `path:"tenant" maxLength:"63" doc:"a tenant; - reads across all"`
}

// FullName expands the short name of a cluster, node ("cluster/node") or authority in a filter.
func FullName(tenant, field, v string) string {
	if tenant == "" {
		tenant = resource.DefaultTenant
	}
	if strings.HasPrefix(v, "tenants/") || strings.HasPrefix(v, "system/") {
		return v
	}
	switch field {
	case "cluster":
		return resource.Cluster(tenant, v)
	case "authority":
		return resource.Authority(tenant, v)
	case "node":
		if c, n, ok := strings.Cut(v, "/"); ok {
			return resource.Node(tenant, c, n)
		}
	}
	return v
}

// Listed returns one page of a list that is short enough to load completely. In a Filtered operation, name must return
// full names, and the page holds only what the caller may see.
func Listed[S, T any](ctx context.Context, s *API, l List, all []S, err error, each func(S) T,
	name func(S) string) (*PageOutput[T], error) {
	if q := RequestOf(ctx); err == nil && q.partial {
		all, err = Visible(ctx, q.permission, all, name)
	}
	if err != nil {
		return nil, err
	}
	return Paged(ctx, s, l, each, func(token string) ([]S, string, error) {
		page, next := SlicePage(ByName(all, name), name, l.Size(), token)
		return page, next, nil
	})
}

// ListedInOrder is Listed for items that keep their order. The list may only grow at its end.
func ListedInOrder[S, T any](ctx context.Context, s *API, l List, all []S, each func(S) T) (*PageOutput[T], error) {
	return Paged(ctx, s, l, each, func(token string) ([]S, string, error) {
		from, _ := strconv.ParseUint(token, 10, 31) // 0 on the first page
		if rest := all[min(int(from), len(all)):]; len(rest) <= l.Size() {
			return rest, "", nil
		}
		return all[from:][:l.Size()], strconv.Itoa(int(from) + l.Size()), nil
	})
}

// Body is a response without an ETag.
type Body[T any] struct{ Body T }

// ListedByName is like Listed, but reads only the items of one page. names must be sorted, and read must keep that order.
func ListedByName[S, T any](ctx context.Context, s *API, l List, names []string, err error, each func(S) T,
	read func(page []string) ([]S, error)) (*PageOutput[T], error) {
	itself := func(name string) string { return name }
	if q := RequestOf(ctx); err == nil && q.partial {
		names, err = Visible(ctx, q.permission, names, itself)
	}
	if err != nil {
		return nil, err
	}

	return Paged(ctx, s, l, each, func(token string) ([]S, string, error) {
		page, next := SlicePage(names, itself, l.Size(), token)
		items, err := read(page)
		return items, next, err
	})
}
