package systemapi

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/ops/system/doctor"
	wire "github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

func TestTheDoctorAdvisesAdoptionForAForeignStoreThatExpires(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	node := registry.Outline{Name: "tenants/default/clusters/prod/nodes/n1", Connected: true,
		Stores: []registry.StoreOutline{{Name: "node", State: "foreign", Leaf: health.Leaf{NotAfter: now.AddDate(0, 0, 10)}}}}
	facts := doctor.Facts{Now: now, Status: wire.Status{Quorum: true}, Nodes: []wire.Node{nodeFacts(node, "it is not taken over")}}
	found := doctor.Diagnose(facts, doctor.DefaultLimits).Findings
	if len(found) != 1 || found[0].Next != "csm cluster adopt prod -T default" || !strings.HasSuffix(found[0].Message, "it is not taken over") {
		t.Errorf("findings: %+v", found)
	}
}
