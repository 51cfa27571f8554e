package cassandra

import (
	"fmt"

	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// overlooked reports certificates in a PEM store that Cassandra silently skips. The others work, so the problem stays
// hidden until a peer of the missing CA connects.
func (r *reader) overlooked(s *Store, what, path string, line int) {
	if s.Format != keystore.PEM {
		return
	}
	data, err := readBounded(path)
	if err != nil {
		return // the code that decodes the store reports this error
	}
	if n, why := keystore.Overlooked(data); n > 0 {
		r.add(Finding{Code: what + "-overlooked", Severity: Error, Store: s.Name, Line: line,
			Message: fmt.Sprintf("Cassandra does not see %d of the certificates in %s: %s", n, path, why),
			Remedy:  "write each BEGIN and END into a line of its own, without blanks, then reload"})
	}
}
