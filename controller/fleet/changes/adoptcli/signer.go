package adoptcli

import (
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The codes that a rotation's plan has if another CA signs for the CQL ports.
const (
	cqlStoreShared = "cql-store-shared"
	cqlUnsigned    = "cql-unsigned"
)

// readCQLCA returns the ID of the CA outside CSM that signs for the CQL ports, or "".
func readCQLCA(ctx context.Context, s *cli.Session, cluster string) (string, error) {
	v, _, err := cli.Do(ctx, s, op.GetCQLAuthority(cluster))
	return resource.Last(v.Authority), err
}

func withCode(all []reason, code string) []reason {
	return slices.DeleteFunc(all, func(x reason) bool { return x.Code != code })
}

// unsigned lists the nodes whose CQL port has no certificate from that CA yet.
func unsigned(r ring) []reason {
	return r.qualify(withCode(planReasons(r.Plan.Holds), cqlUnsigned))
}
