package audit

import (
	"context"
	"regexp"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// hexNumber matches a serial number or a fingerprint as openssl and keytool print it.
var hexNumber = regexp.MustCompile(`^[[:xdigit:]]{2}(:?[[:xdigit:]]{2}){15,}$`)

// Resolve turns the Actor and the Resource of a filter, as a person typed them, into what a search needs. isCollection
// reports whether the system or a tenant has a collection of that name.
func (l Log) Resolve(ctx context.Context, f events.Filter, isCollection func(string) bool) (_ events.Filter, err error) {
	if name, ok := strings.CutPrefix(f.Actor, "certificate:"); ok { // as role bindings name the holder
		f.Actor = "admin/" + name
	}
	if f.Aliases, err = l.aliasesOf(ctx, f.Actor); err != nil {
		return f, err
	}
	f.Resource = strings.TrimPrefix(strings.TrimPrefix(f.Resource, "/v1/"), "/")
	first, below, nested := strings.Cut(f.Resource, "/")
	switch {
	case first == "system" && below != "" && !strings.Contains(below, "/"): // tables show channels and silences as system/ID
		f.Parents, f.Resource = []string{"system/", "system/channels/", "system/silences/"}, below
		return f, nil
	case hexNumber.MatchString(f.Resource):
		f.Resource = strings.ToLower(strings.ReplaceAll(f.Resource, ":", ""))
	case first == "" || first == "tenants" || first == "system":
		return f, nil
	case first == "users" && strings.Contains(strings.TrimSuffix(below, "/"), "/"): // SOURCE/NAME is not the user's ID
		f.Resource = "user:" + below
	case nested && isCollection(first):
		tenants, err := state.Select(ctx, l.Store, state.Text, `SELECT id FROM tenants WHERE ? IN ('', id)`, f.Tenant)
		if err != nil || len(tenants) > 0 { // the filter may name a tenant that does not exist
			f.Parents = []string{"system/"}
			for _, id := range tenants {
				f.Parents = append(f.Parents, resource.Tenant(id)+"/")
			}
			return f, err
		}
	}
	f.ShortName, f.Resource = f.Resource, ""
	return f, nil
}

// aliasesOf returns a user's name in lower case, as events have it, and the user's API keys. A stored event
// without OnBehalfOf names only the key.
func (l Log) aliasesOf(ctx context.Context, typed string) (aliases []string, err error) {
	if typed == "" {
		return nil, nil
	}
	lower := strings.ToLower(typed)
	if lower != typed {
		aliases = append(aliases, lower)
	}
	keys, err := state.Select(ctx, l.Store, state.Text, `SELECT id || ' ' || owner FROM `+keyOwners+` WHERE instr(lower(owner), ?)`, lower)
	for _, key := range keys {
		if id, owner, _ := strings.Cut(key, " "); events.NamesActor(lower, strings.ToLower(owner)) {
			aliases = append(aliases, "apikey:"+id)
		}
	}
	return aliases, err
}
