package server

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/inventory/keyspace/keyspaceapi"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

func (s Services) keyspace() feature.Feature {
	return keyspaceapi.Feature(s.Env, keyspaceapi.Deps{Keyspace: s.Keyspace, Authorities: s.Authorities, Issuance: s.Issuance,
		InUse: func(context.Context, state.Querier) (bool, error) { return false, nil }})
}
