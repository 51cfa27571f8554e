package database

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/apps/database/replicas"
)

func removedDatacenter() replicas.Layout {
	return replicas.Layout{Options: map[string]string{"class": "NetworkTopologyStrategy", "dc1": "1", "dc2": "1"},
		Nodes: map[string]int{"dc1": 1}}
}

func TestAnInterruptedRepairIsRepeatedOnce(t *testing.T) {
	l := layout{Layout: removedDatacenter()}
	var calls []string
	var failure error
	r := replicator{
		read: func(context.Context) (layout, error) { return l, nil },
		repair: func(context.Context, string) error {
			calls = append(calls, "repair")
			return failure
		},
		alter: func(context.Context, string) error {
			calls = append(calls, "alter")
			delete(l.Options, "dc2")
			return nil
		},
	}

	var progress replicaProgress
	for _, failure = range []error{errors.New("a node is down"), nil, nil} {
		if err := r.run(t.Context(), &progress); !errors.Is(err, failure) {
			t.Fatalf("got error %v, want %v", err, failure)
		}
	}
	if got, want := strings.Join(calls, " "), "alter repair repair"; got != want {
		t.Errorf("got calls %q, want %q", got, want)
	}
}

func TestARemovedDataCentreIsAnErrorWithItsPlan(t *testing.T) {
	c := Connection{Cluster: prod, Status: Status{Replication: judgeReplication(removedDatacenter(), true)}}
	c.Status.Replication.Secured = true

	condition := c.replicationCondition()
	got := condition.Severity + " " + condition.Message + " " + condition.Remedy
	for _, want := range []string{"error ", "system_auth names the data centre dc2", "csm cluster secure prod", "'dc1': 1}"} {
		if !strings.Contains(got, want) {
			t.Errorf("got %q, want %q in it", got, want)
		}
	}
}
