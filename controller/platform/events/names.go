package events

import (
	"slices"
	"strings"
)

// This file matches the short names that tables show. It reads only the event, so it also finds deleted resources.

// shortAgent, followed by the beginning of a UID, is how the web interface shows an agent.
const shortAgent = "agent "

// actorKinds are the prefixes that a typed actor may leave out.
var actorKinds = []string{"user:", "apikey:", "acme:", "node:", "application:"}

// NamesActor reports whether typed is the actor in full, without its kind, or from one of its slashes on.
func NamesActor(typed, actor string) bool {
	if uid, ok := strings.CutPrefix(typed, shortAgent); ok && strings.Contains("/"+actor, "/agent/"+uid) {
		return true
	}
	omitted, ok := strings.CutSuffix(actor, typed)
	return ok && (omitted == "" || strings.HasSuffix(omitted, "/") || slices.Contains(actorKinds, omitted))
}

// actorTerms returns the index terms of all actors that typed can name.
func actorTerms(typed string) []string {
	terms := []string{"actor=" + shortActor(typed)}
	for _, kind := range actorKinds {
		terms = append(terms, "actor="+shortActor(kind+typed))
	}
	return slices.Compact(terms)
}

// isAbout reports whether typed names one of the event's resources, or the user or certificate that it describes.
func (e Event) isAbout(typed string) bool {
	isName := func(subject string) bool {
		return subject == typed || slices.ContainsFunc(strings.Split(subject, ","), func(part string) bool {
			return strings.TrimPrefix(strings.TrimSpace(part), "CN=") == strings.TrimPrefix(typed, "CN=")
		})
	}
	isItem := func(item string) bool { // fingerprint, serial and subject
		return slices.ContainsFunc(strings.SplitN(item, " ", 3), isName)
	}
	return slices.ContainsFunc(e.Resources(), func(name string) bool { return namesResource(typed, name) }) ||
		isName(e.Details["subject"]) || NamesActor(typed, e.Details["subject"]) || e.Details["serial"] == typed ||
		slices.Contains(strings.Fields(e.Details["names"]), typed) || slices.ContainsFunc(e.Items, isItem)
}

// namesResource reports whether typed is the end of a full name, with or without its collections. If typed ends in "/",
// it must name a parent.
func namesResource(typed, name string) bool {
	typed, below := strings.CutSuffix(typed, "/")
	want, segments := strings.Split(typed, "/"), strings.Split(name, "/")
	if !below {
		return endsWith(segments, want) || endsWith(idsOf(segments), want)
	}
	for n := 1; n < len(segments); n++ {
		if endsWith(segments[:n], want) || endsWith(idsOf(segments[:n]), want) {
			return true
		}
	}
	return false
}

func idsOf(segments []string) (ids []string) {
	first := 1
	if segments[0] == "system" {
		first = 2
	}
	for i := first; i < len(segments); i += 2 {
		ids = append(ids, segments[i])
	}
	return ids
}

// endsWith accepts eight or more leading digits in place of a hash.
func endsWith(segments, want []string) bool {
	return len(want) <= len(segments) && slices.EqualFunc(segments[len(segments)-len(want):], want, func(id, typed string) bool {
		return id == typed || len(typed) >= 8 && strings.HasPrefix(id, typed) && strings.Trim(id, "0123456789abcdef") == ""
	})
}
