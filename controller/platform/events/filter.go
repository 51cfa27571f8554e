package events

import (
	"slices"
	"strings"
	"time"
)

// Filter selects events. An event must match every field that is set.
type Filter struct {
	// Actor is an actor or the owner of its credential, in full or as tables show it. Aliases are more names for it.
	Actor   string
	Aliases []string
	Tenant  string
	// Type is a full type such as "cluster.create", or only its noun.
	Type string
	// Command is the full protobuf name of a command.
	Command string
	// Resource is a full name. If it ends in "/", it selects everything below that name.
	Resource string
	// Parents, if not empty, makes Resource relative to any of these names. Each ends in "/".
	Parents []string
	// ShortName is a resource as tables show it, such as "prod-eu/n7". No index lists it.
	ShortName string
	Result    Result
	// Unsuccessful selects every result except OK.
	Unsuccessful bool
	// Severity selects this severity and worse ones.
	Severity    Severity
	Security    bool
	Correlation string
	// From and To select From <= time < To.
	From, To time.Time
}

// Match reports whether the filter selects e.
func (f Filter) Match(e Event) bool {
	is := func(want string, have ...string) bool { return want == "" || slices.Contains(have, want) }
	return f.matchActor(e) && is(f.Tenant, e.Tenant) && is(f.Type, e.Type, e.Noun()) &&
		is(f.Command, e.Command) && is(string(f.Result), string(e.Result)) && is(f.Correlation, e.Correlation) &&
		(!f.Unsuccessful || e.Result != OK) && e.Severity >= f.Severity && (!f.Security || e.Security) &&
		!e.Time.Before(f.From) && (f.To.IsZero() || e.Time.Before(f.To)) &&
		(f.Resource == "" || slices.ContainsFunc(e.Resources(), f.matchResource)) && (f.ShortName == "" || e.isAbout(f.ShortName))
}

func (f Filter) matchActor(e Event) bool {
	names := func(typed string) bool { return NamesActor(typed, e.Actor) || NamesActor(typed, e.OnBehalfOf) }
	return f.Actor == "" || names(f.Actor) || slices.ContainsFunc(f.Aliases, names)
}

func (f Filter) matchResource(name string) bool {
	return slices.ContainsFunc(f.parents(), func(parent string) bool {
		name, below := strings.CutPrefix(name, parent)
		return below && (name == f.Resource || strings.HasSuffix(f.Resource, "/") && strings.HasPrefix(name, f.Resource))
	})
}

func (f Filter) parents() []string {
	if len(f.Parents) == 0 {
		return []string{""}
	}
	return f.Parents
}

func shortActor(actor string) string { return actor[strings.LastIndexByte(actor, '/')+1:] }

// Noun returns the kind of thing that the event is about. Every type has the form noun.verb.
func (e Event) Noun() string {
	n, _, _ := strings.Cut(e.Type, ".")
	return n
}

// Terms returns the words under which an index lists the event. They may repeat. The terms are part of the replicated
// state, so they can change only with the schema.
func (e Event) Terms() []string {
	terms := append(make([]string, 0, 24), "actor="+shortActor(e.Actor), "tenant="+e.Tenant, "type="+e.Type,
		"type="+e.Noun(), "command="+e.Command)
	if e.OnBehalfOf != "" {
		terms = append(terms, "actor="+shortActor(e.OnBehalfOf))
	}
	if e.Result != OK {
		terms = append(terms, "result="+string(e.Result), "unsuccessful")
	}
	if e.Security {
		terms = append(terms, "security")
	}
	for s := Low; s <= min(e.Severity, Critical); s++ {
		terms = append(terms, "severity="+s.String())
	}
	for _, name := range e.Resources() {
		term := "resource=" + name
		terms = append(terms, term)
		for i := range len(term) {
			if term[i] == '/' {
				terms = append(terms, term[:i+1])
			}
		}
	}
	return terms
}

// Terms returns lists of terms. A selected event has at least one term of each list, and must still pass Match.
func (f Filter) Terms() (lists [][]string) {
	add := func(set bool, anyOf ...string) {
		if set {
			lists = append(lists, anyOf)
		}
	}
	var resources []string
	for _, parent := range f.parents() {
		resources = append(resources, "resource="+parent+f.Resource)
	}
	actors := actorTerms(f.Actor)
	for _, alias := range f.Aliases {
		actors = append(actors, actorTerms(alias)...)
	}
	add(f.Resource != "", resources...)
	add(f.Actor != "" && !strings.HasPrefix(f.Actor, shortAgent), actors...)
	add(f.Result != "" && f.Result != OK, "result="+string(f.Result))
	add(f.Unsuccessful, "unsuccessful")
	add(f.Security, "security")
	add(f.Severity > Info, "severity="+f.Severity.String())
	add(f.Type != "", "type="+f.Type)
	add(f.Command != "", "command="+f.Command)
	add(f.Tenant != "", "tenant="+f.Tenant)
	return lists
}

// ActorPart returns a text that the actor of every selected event, or the owner of its credential, contains. It may be empty.
func (f Filter) ActorPart() string {
	if len(f.Aliases) > 0 {
		return ""
	}
	return strings.TrimPrefix(f.Actor, shortAgent)
}

// Substring returns bytes that the body of every selected event contains, so that a scan can skip most others without
// decoding them. It may be empty.
func (f Filter) Substring() []byte {
	lastID := shortActor(strings.TrimSuffix(f.ShortName, "/"))
	for _, s := range []string{f.Correlation, f.Resource, lastID, f.ActorPart(), f.Type, f.Command, string(f.Result), f.Tenant} {
		if s != "" {
			quoted := appendString(nil, s)
			return quoted[1 : len(quoted)-1]
		}
	}
	return nil
}
