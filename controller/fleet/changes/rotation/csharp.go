package rotation

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// csharpNotes warns of clients whose driver trusts only the first CA of a bundle, so that no file works throughout a change of root.
func (s *viewLoader) csharpNotes() ([]string, error) {
	if s.r.kind == Rekey || s.r.kind == Peer {
		return nil, nil
	}
	seen, err := s.applicationClients()
	return describeCSharp(seen.Clients), err
}

func describeCSharp(clients []ring.Client) []string {
	const shown = 10
	var names []string
	for _, c := range clients {
		if strings.Contains(c.Driver, "C#") && c.TLS != "" {
			names = append(names, c.User+" at "+c.Address)
		}
	}
	if names = slices.Compact(slices.Sorted(slices.Values(names))); len(names) == 0 {
		return nil
	}

	names = few.Lines(names, shown)
	return []string{"C# clients: " + strings.Join(names, ", ") + ". WithCloudSecureConnectionBundle trusts only one CA of a bundle, " +
		"and fails during this rotation. First switch them to the C# code in docs/guides/applications.md"}
}
