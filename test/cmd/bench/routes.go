//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
)

// A route is a GET that answers with JSON.
type route struct {
	// path has no "/v1/", and has its parameters in braces.
	path string
	// query has the parameters that are sent.
	query url.Values
}

type parameter struct {
	Ref      string `json:"$ref"`
	Name, In string
	Required bool
	Schema   struct{ Examples []any }
}

// openAPI is the part of the document that names the routes.
type openAPI struct {
	Components struct{ Parameters map[string]parameter }

	Paths map[string]struct {
		Get struct {
			Parameters []parameter
			Responses  map[string]struct{ Content map[string]any }
		}
	}
}

// routes gives a required parameter its example, or else 1. It also sets a limit that has an example, as the browser does.
func (d openAPI) routes() (all []route) {
	for _, full := range slices.Sorted(maps.Keys(d.Paths)) {
		get := d.Paths[full].Get
		short, isVersioned := strings.CutPrefix(full, "/v1/")
		if _, isJSON := get.Responses["200"].Content["application/json"]; !isJSON || !isVersioned {
			continue
		}

		r := route{path: short, query: url.Values{}}
		for _, p := range get.Parameters {
			if p.Ref != "" {
				p = d.Components.Parameters[path.Base(p.Ref)]
			}
			if p.In != "query" {
				continue
			}

			isLimit := p.Name == "limit" && len(p.Schema.Examples) > 0
			if p.Required || isLimit {
				r.query.Set(p.Name, fmt.Sprint(append(p.Schema.Examples, 1)[0]))
			}
		}
		all = append(all, r)
	}
	return all
}

// readRoutes takes the document that the controller serves.
func (s *scaledSystem) readRoutes(ctx context.Context) ([]route, error) {
	var document openAPI
	err := s.call(ctx, http.MethodGet, "openapi.json", nil, &document)
	return document.routes(), err
}

var errEmptyList = errors.New("the list is empty")

// locate returns the route's path and query for the large tenant. Each other parameter takes the first item of the list before it.
func (s *scaledSystem) locate(ctx context.Context, r route) (string, error) {
	target := strings.Replace(r.path, "{tenant}", "default", 1)
	for strings.Contains(target, "/{") {
		list, rest, _ := strings.Cut(target, "/{")
		_, rest, _ = strings.Cut(rest, "}")

		id, err := s.firstID(ctx, list)
		if err != nil {
			return "", err
		}
		target = list + "/" + url.PathEscape(id) + rest
	}

	if r.query.Has("name") {
		id, err := s.firstID(ctx, "tenants/default/certificates")
		if err != nil {
			return "", err
		}
		r.query.Set("name", "tenants/default/certificates/"+id)
	}
	return target + "?" + r.query.Encode(), nil
}

func (s *scaledSystem) firstID(ctx context.Context, list string) (string, error) {
	var page struct{ Items []struct{ Name string } }
	if err := s.call(ctx, http.MethodGet, list, nil, &page); err != nil {
		return "", err
	}
	if len(page.Items) == 0 {
		return "", errEmptyList
	}
	return path.Base(page.Items[0].Name), nil
}
