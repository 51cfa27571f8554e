package expiryapi

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/inventory/expiry"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func (s *api) items() {
	rest.Handle(s.API, huma.Operation{OperationID: "listExpiringItems", Method: http.MethodGet, Path: "/v1/expiringItems",
		Tags: []string{"certificates"}, Summary: "List everything that expires, the earliest first",
		Description: "Callers see the items that they may read elsewhere, and their own logins and API keys. " +
			"Filter by " + filterFields + "."},
		rest.Authenticated, s.listItems)
}

func (s *api) listItems(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[expiry.ExpiringItem], error) {
	if in.Watch || in.OrderBy != "" {
		return nil, fault.New(fault.Invalid, "bad-order", "this list can be neither watched nor reordered").Do("leave out watch and orderBy")
	}
	kind, matches, err := parseFilter(in.Filter, s.Clock.Now())
	if err != nil {
		return nil, err
	}
	same := func(i expiry.ExpiringItem) expiry.ExpiringItem { return i }
	return rest.Paged(ctx, s.API, in.List, same, func(token string) ([]expiry.ExpiringItem, string, error) {
		all, err := s.visibleItems(ctx, kind)
		all = slices.DeleteFunc(all, func(i expiry.ExpiringItem) bool { return !matches(i) })
		page, next := rest.SlicePage(rest.ByName(all, position), position, in.Size(), token)
		return page, next, err
	})
}

func position(i expiry.ExpiringItem) string {
	return i.ExpireTime.UTC().Format(time.RFC3339) + " " + i.Kind + " " + i.Resource + " " + i.Label
}

// ownKinds need no permission if they are the caller's, who is their first owner.
var ownKinds = []string{"client-certificate", "user", "api-key", "gateway-key", "role-binding"}

// visibleItems reads only one kind, unless kind is empty.
func (s *api) visibleItems(ctx context.Context, kind string) (_ []expiry.ExpiringItem, err error) {
	reaches := map[string]rest.Reach{}
	for _, k := range expiry.Kinds {
		if reaches[k.Name], err = rest.ReachOf(ctx, k.Permission); err != nil {
			return nil, err
		}
	}
	who := rest.PrincipalOf(ctx)
	showsOwn := func(kind string) bool { return !who.IsProgram() && slices.Contains(ownKinds, kind) }
	all, err := s.catalog.Items(ctx, func(k expiry.Kind) bool {
		return (kind == "" || kind == k.Name) && (len(reaches[k.Name]) > 0 || showsOwn(k.Name))
	})
	return slices.DeleteFunc(all, func(i expiry.ExpiringItem) bool {
		return !(showsOwn(i.Kind) && i.Owners[0] == who.Subject) && !s.InReach(ctx, reaches[i.Kind], i.Resource)
	}), err
}

const filterFields = "kind=, renewedBy= (csm, use, person or none), owner= (such as user:ada), tenant= and expireTime<"

// parseFilter also returns the kind that the filter asks for, if any.
func parseFilter(filter string, now time.Time) (kind string, matches func(expiry.ExpiringItem) bool, _ error) {
	type test = func(expiry.ExpiringItem) bool
	var tests []test
	err := rest.ApplyFilter(filter, filterFields, func(t rest.Term) (bool, error) {
		switch t.Field + t.Op {
		case "kind=":
			kind = t.Value
			tests = append(tests, func(i expiry.ExpiringItem) bool { return i.Kind == t.Value })
			return true, checkKind(t.Value)
		case "renewedBy=":
			tests = append(tests, func(i expiry.ExpiringItem) bool { return i.RenewedBy == t.Value })
			return slices.Contains([]string{expiry.ByCSM, expiry.ByUse, expiry.ByPerson, expiry.ByNone}, t.Value), nil
		case "owner=":
			tests = append(tests, func(i expiry.ExpiringItem) bool { return slices.Contains(i.Owners, t.Value) })
			return strings.Contains(t.Value, ":"), nil
		case "tenant=":
			tests = append(tests, func(i expiry.ExpiringItem) bool { return resource.Segment(i.Resource, "tenants") == t.Value })
			return true, nil
		case "expireTime<":
			before, err := rest.TimeOf(now, t.Value)
			tests = append(tests, func(i expiry.ExpiringItem) bool { return i.ExpireTime.Before(before) })
			return true, err
		}
		return false, nil
	})
	return kind, func(i expiry.ExpiringItem) bool {
		return !slices.ContainsFunc(tests, func(passes test) bool { return !passes(i) })
	}, err
}

func checkKind(name string) error {
	if _, known := expiry.KindNamed(name); known {
		return nil
	}
	var names []string
	for _, k := range expiry.Kinds {
		names = append(names, k.Name)
	}
	return fault.New(fault.Invalid, "bad-filter", "there is no kind %.40q", name).Do("use one of: %s", strings.Join(names, ", "))
}
