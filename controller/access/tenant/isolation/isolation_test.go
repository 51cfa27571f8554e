package isolation

import (
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/server/resttest/spec"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// TestATenantReachesNothingOfAnother holds the API to three rules:
//
//   - A response holds nothing of the other tenant that the request did not name.
//   - A request that names something of the other tenant is answered like one that names something that does not exist.
//   - No request changes the other tenant.
func TestATenantReachesNothingOfAnother(t *testing.T) {
	f := newFixture(t)
	revision, before := f.world.Log.Store.Applied(), f.snapshot()
	if len(f.ops) < 150 || len(f.foreignNames("")) < 5 {
		t.Fatalf("%d operations, names %v", len(f.ops), f.foreignNames(""))
	}
	// Reads come first: later requests put the other tenant's names into the caller's own resources.
	for _, op := range f.ops {
		if op.Method == "GET" {
			f.readWithoutNames(op)
		}
	}
	var accepted []func()
	for _, op := range f.ops {
		f.nameInURL(op)
		f.nameInQuery(op)
		accepted = append(accepted, f.nameInBody(op)...)
	}
	for _, run := range accepted {
		run()
	}
	changes, _, err := f.world.Log.Store.Changes(t.Context(), "tenants/"+other, revision, 100)
	if err != nil || len(changes) > 0 {
		t.Errorf("the other tenant was changed: %v, %v", changes, err)
	}
	for path, text := range f.snapshot() {
		if text != before[path] {
			t.Errorf("%s was changed:\n%s\n%s", path, before[path], text)
		}
	}
}

// TestTheSystemsAdministratorIsNoticed shows that the comparison finds a caller who does reach the other tenant.
func TestTheSystemsAdministratorIsNoticed(t *testing.T) {
	f := newFixture(t)
	path := func(tenant string) string { return "/v1/tenants/" + tenant + "/clusters" }
	if !differ(f.send(f.admin, "GET", path(other), nil), f.send(f.admin, "GET", path(absent(other)), nil)) {
		t.Error("a tenant that can be read looks like one that does not exist")
	}
	if f.caller = f.admin; !strings.Contains(f.firstEvents(path("-")).text, canary) {
		t.Error("a watch of all tenants does not replay the other tenant's cluster")
	}
}

// changing matches what differs between two reads of the same resources.
var changing = regexp.MustCompile(`"revision":\d+}\s*$|"requestId":"\w+"`)

// snapshot reads all collections of the other tenant, except the audit log, which records the refusals.
func (f *fixture) snapshot() map[string]string {
	out := map[string]string{}
	for collection := range f.names[other] {
		if path := f.fill(collection, other, other); !strings.Contains(path, "/audit") {
			out[path] = changing.ReplaceAllString(f.send(f.admin, "GET", path, nil).text, "")
		}
	}
	return out
}

// absent returns a name of the same form that does not exist.
func absent(name string) string {
	if strings.Contains(name, other) {
		return strings.ReplaceAll(name, other, canary+"-u")
	}
	if strings.HasSuffix(name, "0") {
		return name[:len(name)-1] + "1"
	}
	return name[:len(name)-1] + "0"
}

func differ(a, b response) bool {
	return a.status != b.status || a.reason != b.reason || strings.Count(a.text, canary) != strings.Count(b.text, canary)
}

// compare sends a request with a name of the other tenant, and with one that does not exist. It changes nothing if the
// operation has a dry run. It returns the response to the first.
func (f *fixture) compare(op *spec.Operation, name string, build func(name string) (url string, body any)) response {
	send := func(name string) response {
		url, body := build(name)
		if op.Takes("validateOnly") {
			url += map[bool]string{false: "?", true: "&"}[strings.Contains(url, "?")] + "validateOnly=true"
		}
		return f.send(f.caller, op.Method, url, body)
	}
	real, unreal := send(name), send(absent(name))
	if differ(real, unreal) {
		url, body := build(name)
		f.Errorf("%s tells whether %s exists\n  request: %s %.300v\n  exists:  %d %.400s\n  absent:  %d %.400s",
			op.ID, name, url, body, real.status, real.text, unreal.status, unreal.text)
	}
	return real
}

// homes returns the paths of an operation that the caller may try without naming the other tenant.
func (f *fixture) homes(op *spec.Operation) []string {
	if !op.InTenant() {
		return []string{f.fill(op.Path, own, own)}
	}
	anyCluster := strings.Replace(op.Path, "/clusters/{cluster}/", "/clusters/-/", 1)
	return []string{f.fill(op.Path, own, own), f.fill(anyCluster, "-", own)}
}

func (f *fixture) readWithoutNames(op *spec.Operation) {
	for _, path := range f.homes(op) {
		responses := []response{f.send(f.caller, "GET", path, nil)}
		if op.Takes("watch") {
			responses = append(responses, f.firstEvents(path))
		}
		for _, r := range responses {
			if at := strings.Index(r.text, canary); at >= 0 {
				f.Errorf("%s at %s shows the other tenant: …%.300s", op.ID, path, r.text[max(at-150, 0):])
			}
		}
	}
}

func (f *fixture) nameInURL(op *spec.Operation) {
	if !op.InTenant() {
		return
	}
	path, body := f.fill(op.Path, other, other), f.body(op, other)
	f.compare(op, path, func(path string) (string, any) { return path, body })
	escaped := f.fill(op.Path, own+"%2F..%2F"+other, other)
	for _, url := range []string{path, path + "?planOnly=true", path + "?watch=true", escaped} {
		if r := f.send(f.caller, op.Method, url, body); r.status < 400 || r.status >= 500 {
			f.Errorf("%s at %s: %d %.300s", op.ID, url, r.status, r.text)
		}
	}
	// IDs such as fingerprints are unique in the whole system, so a handler could ignore the tenant before them.
	for _, in := range []string{own, "-"} {
		path := f.fill(op.Path, in, other)
		if path == f.fill(op.Path, in, own) {
			continue
		}
		resource, verb, hasVerb := strings.Cut(path, ":")
		if !strings.HasSuffix(strings.TrimSuffix(op.Path, ":"+verb), "}") {
			resource, verb = path[:strings.LastIndexByte(path, '/')], path[strings.LastIndexByte(path, '/'):]
		} else if hasVerb {
			verb = ":" + verb
		}
		f.compare(op, resource, func(resource string) (string, any) { return resource + verb, f.body(op, own) })
	}
}

// foreignNames returns the other tenant's names that fit a field, and the kinds that many fields take.
func (f *fixture) foreignNames(field string) []string {
	names := []string{other, "tenants/" + other}
	stem := strings.ToLower(field[:min(len(field), 6)])
	for _, collection := range slices.Sorted(maps.Keys(f.names[other])) {
		kind, all := strings.ToLower(resource.Last(collection)), f.names[other][collection]
		if len(all) == 0 {
			continue
		}
		if slices.Contains([]string{"authorities", "issuers", "certificates", "clusters"}, kind) {
			names = append(names, all[0])
		} else if stem != "" && strings.HasPrefix(kind, stem) {
			names = append(names, all[0])
		}
		if kind == "certificates" || kind == "certificatekeys" {
			names = append(names, resource.Last(all[0]))
		}
		if kind == "authorities" && field == "parent" {
			names = append(names, "ca:"+all[0])
		}
	}
	return names
}

var filterFields = regexp.MustCompile(`"remedy":"filter by: ([^"]*)"`)

func (f *fixture) nameInQuery(op *spec.Operation) {
	for _, path := range f.homes(op) {
		try := func(parameter, field, prefix string) {
			for _, name := range f.foreignNames(field) {
				f.compare(op, name, func(name string) (string, any) {
					if parameter == "filter" {
						name = prefix + `"` + name + `"`
					}
					return path + "?" + url.Values{parameter: {name}}.Encode(), f.body(op, own)
				})
			}
		}
		for _, p := range op.Parameters {
			if p.In == "query" && p.Schema.IsText() && !slices.Contains([]string{"filter", "orderBy", "pageToken"}, p.Name) {
				try(p.Name, p.Name, "")
			}
		}
		if !op.Takes("filter") {
			continue
		}
		// The error for an unknown field lists the fields that the operation supports.
		supported := filterFields.FindStringSubmatch(f.send(f.caller, op.Method, path+"?filter=unknown%3D1", nil).text)
		if supported == nil {
			try("filter", "cluster", "cluster=") // checked for all lists, before their handlers
			continue
		}
		try("filter", "", "")
		for _, field := range regexp.MustCompile(`[a-zA-Z][a-zA-Z0-9]+`).FindAllString(supported[1], -1) {
			try("filter", field, field+"=")
		}
	}
}

// freeText lists the fields that no handler looks up.
var freeText = []string{"reason", "description", "displayName", "text", "pem", "csr", "chain", "password", "planHash"}

// nameInBody returns a function for each request that its dry run accepted. It sends the request for real.
func (f *fixture) nameInBody(op *spec.Operation) (accepted []func()) {
	s := f.doc.BodySchema(op)
	if s == nil || s.Properties == nil {
		return nil
	}
	path := f.fill(op.Path, own, own)
	if op.Takes("validateOnly") {
		r := f.send(f.caller, op.Method, path+"?validateOnly=true", f.body(op, own))
		if r.reason == "bad-request" {
			f.Errorf("%s cannot be tested: give its required fields valid examples: %.400s", op.ID, r.text)
		}
		if r.reason == "not-allowed" && !op.InTenant() {
			return nil // refused before its body is read
		}
	}
	f.doc.TextFields(s, f.body(op, own), f.known[own], 0, func(field string, put func(string) any) {
		if slices.Contains(freeText, field) {
			return
		}
		for _, name := range f.foreignNames(field) {
			r := f.compare(op, name, func(name string) (string, any) { return path, put(name) })
			if r.status < 300 && op.Takes("validateOnly") {
				accepted = append(accepted, func() { f.send(f.caller, op.Method, path, put(name)) })
			}
		}
	})
	return accepted
}
