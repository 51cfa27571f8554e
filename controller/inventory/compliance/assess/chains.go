package assess

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/facts"
	"github.com/cassandra-security-manager/csm/controller/inventory/served"
)

// validate returns nil if there is no chain.
func validate(ctx context.Context, v *served.Validator, host string, chains [][][]byte) *served.Verdict {
	if len(chains) == 0 {
		return nil
	}
	return new(v.Validate(ctx, host, chains))
}

func describeChain(s *Subject, host string, v *served.Verdict) {
	s.Facts = facts.OfChain(host, v)
	if v != nil && v.Unnamed {
		s.Missing = map[string]string{"name_problems": "the certificate lacks the address; scan the port by the name that clients use"}
	}
}
