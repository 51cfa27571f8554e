package cli

import (
	"encoding/json"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

const maxPage = 1000

// rawPage keeps its items as the controller sent them.
type rawPage = op.Page[json.RawMessage]

// pages calls take for each page of a list, up to limit items (all if 0). An explicit --timeout covers the whole list.
// The default timeout applies to each page, so that a long list can finish.
func pages[T any](s *Session, list op.Request[op.Page[T]], limit int, take func(rawPage) error) error {
	ctx, cancel := s.WaitContext()
	defer cancel()
	var unreachable []string
	for got, token := 0, ""; ; {
		size := maxPage
		if limit > 0 {
			size = min(limit-got, maxPage)
		}
		p, _, err := getWithin(ctx, s, op.As[rawPage](list).With(op.Paged(size, token)))
		if err != nil {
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
		token = p.NextPageToken
	}
}

// WarnUnreachable says that an answer lacks data of a tenant, given by its full name.
func (s *Session) WarnUnreachable(tenant string) {
	s.Global.Say("warning: this result is incomplete: some data of tenant %[1]s is readable only in its regions; ask again with --tenant %[1]s",
		term.OneLine(resource.Last(tenant)))
}

// List reads up to limit items of a list (all if 0). raws holds them for jsonl output, and doc the list as one document.
func List[T any](s *Session, r op.Request[op.Page[T]], limit int) (items []T, raws []any, doc json.RawMessage, err error) {
	all := rawPage{Items: []json.RawMessage{}}
	raws = []any{}
	err = pages(s, r, limit, func(p rawPage) error {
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

// Pages calls take with each page of a list as it arrives, up to limit items (all if 0).
func Pages[T any](s *Session, r op.Request[op.Page[T]], limit int, take func([]T) error) error {
	return pages(s, r, limit, func(p rawPage) error {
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

// Stream prints each item of a list as it arrives, up to limit items (all if 0). Use it if s.Streams().
func Stream[T any](s *Session, r op.Request[op.Page[T]], limit int) error {
	return pages(s, r, limit, func(p rawPage) error {
		for _, raw := range p.Items {
			if err := s.Print(term.View{Items: []any{raw}}); err != nil {
				return err
			}
		}
		return nil
	})
}
