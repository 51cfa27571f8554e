package events

import (
	"bytes"
	"slices"
	"testing"
)

// finds also requires that neither the index nor the scan for a substring skips the event.
func finds(f Filter, e Event) bool {
	for _, anyOf := range f.Terms() {
		if !slices.ContainsFunc(anyOf, func(term string) bool { return slices.Contains(e.Terms(), term) }) {
			return false
		}
	}
	return bytes.Contains(e.Encode(), f.Substring()) && f.Match(e)
}

func TestAnActorIsFoundAsTablesShowIt(t *testing.T) {
	for _, x := range []struct {
		actor, owner string
		yes, no      []string
	}{
		{"user:alice", "", []string{"alice", "user:alice"}, []string{"lice", "ali", "corp/alice"}},
		{"user:corp/alice", "", []string{"alice", "corp/alice", "user:corp/alice"}, []string{"user:alice", "corp"}},
		{"spiffe://td/admin/ada", "", []string{"ada", "admin/ada"}, []string{"user:ada"}},
		{"apikey:k1", "user:bob", []string{"k1", "apikey:k1", "bob", "user:bob"}, []string{"k"}},
		{"spiffe://td/agent/abcdef99/2", "node:prod/n7", []string{"agent/abcdef99/2", "agent abcdef", "prod/n7", "n7"},
			[]string{"agent bcdef9", "test/n7"}},
	} {
		for _, typed := range slices.Concat(x.yes, x.no) {
			if got := finds(Filter{Actor: typed}, Event{Actor: x.actor, OnBehalfOf: x.owner}); got != slices.Contains(x.yes, typed) {
				t.Errorf("%q finds %s: %t", typed, x.actor, got)
			}
		}
	}
}

func TestAResourceIsFoundAsTablesShowIt(t *testing.T) {
	for _, x := range []struct {
		e       Event
		yes, no []string
	}{
		{Event{Resource: "tenants/a/clusters/prod/nodes/n00024"}, []string{"prod/n00024", "n00024", "nodes/n00024", "prod/"},
			[]string{"prod", "test/n00024", "n0002", "n00024/"}},
		{Event{Resource: "system/users/corp.al--1", Details: Values{"subject": "user:corp/al"}}, []string{"corp.al--1", "corp/al"},
			[]string{"users", "user:al"}},
		{Event{Resource: "tenants/a/certificates/9f2c01ab77aa55", Details: Values{"subject": "CN=web,O=x", "names": "a.example b.example"}},
			[]string{"9f2c01ab", "web", "CN=web", "b.example"}, []string{"9f2c", "example"}},
		{Event{Items: []string{"9f2c01ab77aa 4711 CN=my app"}}, []string{"4711", "my app"}, []string{"app"}},
	} {
		for _, typed := range slices.Concat(x.yes, x.no) {
			if got := finds(Filter{ShortName: typed}, x.e); got != slices.Contains(x.yes, typed) {
				t.Errorf("%q finds %s: %t", typed, x.e.Encode(), got)
			}
		}
	}
}
