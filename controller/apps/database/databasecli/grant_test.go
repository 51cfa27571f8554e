package databasecli

import (
	"reflect"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
)

func TestRevokingAKeyspaceTakesItsFunctionsAndLeavesMBeans(t *testing.T) {
	grants := []api.DataGrant{
		{Keyspace: "shop", Permissions: []string{"SELECT"}},
		{Keyspace: "shop", Function: "*", Permissions: []string{"EXECUTE"}},
		{Mbean: "*", Permissions: []string{"SELECT"}},
	}
	for keyspace, want := range map[string][]api.DataGrant{"shop": grants[2:], "": grants} {
		g := grantFlags{DataGrant: api.DataGrant{Keyspace: keyspace}}
		if kept, _ := g.subtractFrom(grants); !reflect.DeepEqual(kept, want) {
			t.Errorf("--keyspace %q keeps %v, want %v", keyspace, kept, want)
		}
	}
}
