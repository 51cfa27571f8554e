package fleetcli

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
)

func TestPeopleReadThatANodeIsHealthy(t *testing.T) {
	for why, want := range map[string]string{
		nodehealth.AllWell:                       "healthy",
		nodehealth.AllWell + " at the last push": "healthy at the last push",
		"Cassandra is stopped":                   "Cassandra is stopped",
	} {
		if got := plainWhy(why); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
