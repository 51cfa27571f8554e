package databasecli

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing/securingcli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
)

func TestConnectAsksForTheSuperuserThatReplacedCassandra(t *testing.T) {
	for state, want := range map[string]string{"done": "dba", "skipped": "", "pending": ""} {
		secure := &api.SecureProgress{Superuser: "dba", Stages: []api.SecureStage{{Name: "retire", State: state}}}
		if got := securingcli.NewSuperuser([]api.Migration{{Secure: secure}, {}}); got != want {
			t.Errorf("retire is %s: got %q, want %q", state, got, want)
		}
	}
}
