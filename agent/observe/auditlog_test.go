package observe

import (
	"context"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

func TestAnAuditLogThatNodetoolHasFilteredIsLost(t *testing.T) {
	type filters = map[string]string
	for name, test := range map[string]struct {
		file, live filters
		want       Outcome
	}{
		"Cassandra's defaults":      {nil, filters{"excluded_keyspaces": "system,system_schema"}, kept},
		"an excluded category":      {nil, filters{"excluded_categories": "DCL"}, lost},
		"an excluded user":          {nil, filters{"excluded_users": "admin"}, lost},
		"the operator's own filter": {filters{"excluded_users": "reaper"}, filters{"excluded_users": "reaper"}, kept},
	} {
		r := Round{Node: Node{Instance: &cassandra.Instance{AuditOptions: cassandra.AuditOptions{Filters: test.file}}}}
		r.ReadRuntime = func(context.Context) (*agentv1.RuntimeFacts, error) {
			return &agentv1.RuntimeFacts{AuditLog: new(true)}, nil
		}
		r.ReadAudit = func(context.Context) (cassandra.AuditOptions, error) {
			return cassandra.AuditOptions{Filters: test.live}, nil
		}

		if got := r.Try(t.Context(), nodeconfig.AuditLogOn); got != test.want {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}
