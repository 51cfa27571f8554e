package notify

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
)

// withParticulars adds the owner of the credential and everything that an event changed, so that the message of a bulk
// action does not read like that of one resource.
func withParticulars(m sender.Message, e events.Event) sender.Message {
	m.OnBehalfOf, m.Command, m.Related, m.Touched, m.Items = e.OnBehalfOf, e.Command, e.Related, e.Touched, e.Items
	var notes []string
	if e.OnBehalfOf != "" {
		notes = append(notes, "on behalf of "+e.OnBehalfOf)
	}
	if names := largestCollection(e.Touched); len(names) > 1 {
		notes = append(notes, fmt.Sprintf("%d %s in all", len(names), path.Base(path.Dir(names[0]))))
		if len(m.Items) == 0 {
			m.Items = names
		}
	}
	if len(notes) > 0 {
		m.Summary += " (" + strings.Join(notes, "; ") + ")"
	}
	return m
}

// largestCollection returns the touched names of the collection that has the most, sorted.
func largestCollection(touched []string) (largest []string) {
	names := events.Event{Touched: touched}.Resources()
	slices.Sort(names)
	byCollection := map[string][]string{}
	for _, name := range slices.Compact(names) {
		collection := path.Dir(name)
		if segments := strings.Count(strings.TrimPrefix(name, "system/"), "/") + 1; segments%2 == 1 { // a singleton has no ID
			continue
		}
		if byCollection[collection] = append(byCollection[collection], name); len(byCollection[collection]) > len(largest) {
			largest = byCollection[collection]
		}
	}
	return largest
}
