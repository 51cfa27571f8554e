package securing_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

func TestARestoreEndsTheRunAndTrustsNoReportOfTheBackup(t *testing.T) {
	r := newRing(t, 1, plaintext)
	r.start()

	r.w.Log.Clock.Advance(time.Minute)
	r.w.Log.Skip(members.EraLeap)
	controller := &clusterv1.Member{Name: "csm1", Id: "id", Address: "csm1.example:9642", Region: "eu", Key: bytes.Repeat([]byte{1}, 32)}
	r.w.Log.Must(t, &clusterv1.BeginEra{Members: []*clusterv1.Member{controller}, Cause: restored.FromBackup})
	r.w.Log.Must(t, &clusterv1.SettleRestore{})

	if got := r.status().State; got != securing.Aborted {
		t.Errorf("the run: got %s, want aborted", got)
	}
	if got := r.plan().Blockers; len(got) != 1 || !strings.Contains(got[0].Message, "since the restore") {
		t.Errorf("got the blockers %+v, want the agent that has not connected", got)
	}
}
