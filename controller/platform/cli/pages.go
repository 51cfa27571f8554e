package cli

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

type page = op.Page[json.RawMessage]

// pages calls take for each page of a list, up to limit items (all if 0). An explicit --timeout covers the whole list.
// The default timeout applies to each page, so that a long list can finish.
func (s *Session) pages(path string, query url.Values, limit int, take func(page) error) error {
	ctx, cancel := s.WaitContext()
	defer cancel()
	if query == nil {
		query = url.Values{}
	}
	var unreachable []string
	for got := 0; ; {
		query.Set("pageSize", "1000")
		if limit > 0 {
			query.Set("pageSize", fmt.Sprint(min(limit-got, 1000)))
		}
		a, err := s.getWithin(ctx, path, query)
		if err != nil {
			return err
		}
		var p page
		if err := Decode(a.Body, &p); err != nil {
			return err
		}
		for _, tenant := range p.Unreachable {
			if !slices.Contains(unreachable, tenant) {
				unreachable = append(unreachable, tenant)
				s.WarnUnreachable(tenant)
			}
		}
		p.Unreachable = unreachable
		if err := take(p); err != nil {
			return err
		}
		if got += len(p.Items); p.NextPageToken == "" || (limit > 0 && got >= limit) {
			return nil
		}
		query.Set("pageToken", p.NextPageToken)
	}
}

// WarnUnreachable says that an answer lacks data of a tenant, given by its full name.
func (s *Session) WarnUnreachable(tenant string) {
	s.Global.Say("warning: this result is incomplete: some data of tenant %[1]s is readable only in its regions; ask again with --tenant %[1]s",
		ui.OneLine(resource.Last(tenant)))
}

// List reads a list into memory. raws holds the items for jsonl output, and doc the whole list as one REST document.
func List[T any](s *Session, path string, query url.Values, limit int) (items []T, raws []any, doc json.RawMessage, err error) {
	all := page{Items: []json.RawMessage{}}
	raws = []any{}
	err = s.pages(path, query, limit, func(p page) error {
		all.NextPageToken, all.Revision, all.Unreachable = p.NextPageToken, p.Revision, p.Unreachable
		for _, raw := range p.Items {
			var v T
			if err := Decode(raw, &v); err != nil {
				return err
			}
			all.Items, items, raws = append(all.Items, raw), append(items, v), append(raws, raw)
		}
		return nil
	})
	if err != nil {
		return nil, nil, nil, err
	}
	doc, err = json.Marshal(all)
	return items, raws, doc, err
}

// EachPage calls take with each page of a list as it arrives.
func EachPage[T any](s *Session, path string, query url.Values, limit int, take func([]T) error) error {
	return s.pages(path, query, limit, func(p page) error {
		items := make([]T, len(p.Items))
		for i, raw := range p.Items {
			if err := Decode(raw, &items[i]); err != nil {
				return err
			}
		}
		return take(items)
	})
}

// Streams says whether the chosen format prints items one by one, so that none has to be kept.
func (s *Session) Streams() bool { return s.Format() == "jsonl" || s.Format() == "name" }

// Stream prints each page of a list as it arrives.
func (s *Session) Stream(path string, query url.Values, limit int) error {
	return s.pages(path, query, limit, func(p page) error {
		for _, raw := range p.Items {
			if err := s.Print(ui.View{Items: []any{raw}}); err != nil {
				return err
			}
		}
		return nil
	})
}

// ListAll reads up to limit items of a list (all if 0). raws holds them for jsonl output, and doc the list as one document.
func ListAll[T any](s *Session, r op.Request[op.Page[T]], limit int) (items []T, raws []any, doc json.RawMessage, err error) {
	if r.Err != nil {
		return nil, nil, nil, r.Err
	}
	return List[T](s, r.Path, maps.Clone(r.Query), limit)
}

// Pages calls take with each page of a list as it arrives, up to limit items (all if 0).
func Pages[T any](s *Session, r op.Request[op.Page[T]], limit int, take func([]T) error) error {
	if r.Err != nil {
		return r.Err
	}
	return EachPage(s, r.Path, maps.Clone(r.Query), limit, take)
}

// Stream prints each item of a list as it arrives, up to limit items (all if 0). Use it if s.Streams().
func Stream[T any](s *Session, r op.Request[op.Page[T]], limit int) error {
	if r.Err != nil {
		return r.Err
	}
	return s.Stream(r.Path, maps.Clone(r.Query), limit)
}
