package database

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database/replicas"
	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
)

func TestCapabilitiesAreThoseOfTheWorstNode(t *testing.T) {
	good := nodeSettings{Settings: ringdb.Settings{Version: "5.0.7", Authenticator: "MutualTlsAuthenticator",
		Authorizer: "CassandraAuthorizer", CacheTime: 4 * time.Second}}
	for _, c := range []struct {
		change                    func(*nodeSettings)
		login, cannotEnd, warning string
	}{
		{func(*nodeSettings) {}, LoginCertificate, "", ""},
		{func(n *nodeSettings) { n.Version = "6.0-alpha2" }, LoginCertificate, "", ""},
		{func(n *nodeSettings) { n.Version = "5.0.6" }, LoginCertificate, "", "CVE-2026-27314"},
		{func(n *nodeSettings) { n.Version, n.Authenticator = "4.1.10", "PasswordAuthenticator" }, LoginPassword, "", ""},
		{func(n *nodeSettings) { n.Authorizer = "AllowAllAuthorizer" }, LoginCertificate, "AllowAllAuthorizer", ""},
		{func(n *nodeSettings) { n.Authenticator = allowAllAuthenticator }, LoginNone, allowAllAuthenticator, ""},
		{func(n *nodeSettings) { n.CacheTime = time.Hour }, LoginCertificate, "", "1h0m0s late"},
		{func(n *nodeSettings) { n.err = errors.New("down") }, LoginCertificate, "", "until these nodes answer"},
	} {
		other := good
		c.change(&other)
		got, err := judge([]nodeSettings{good, other, good})
		if err != nil || got.Login != c.login || !says(got.CannotEnd, c.cannotEnd) || !says(strings.Join(got.Warnings, ""), c.warning) {
			t.Errorf("%+v: got %+v, %v", other, got, err)
		}
	}
}

// says reports whether text has part, or is empty if part is.
func says(text, part string) bool {
	return (text == "") == (part == "") && strings.Contains(text, part)
}

func TestAnEndIsProvedOnlyByTheNodeItself(t *testing.T) {
	earlier, now := time.Unix(100, 0), time.Unix(200, 0)
	node, has := ringdb.Node{Address: "n1", Datacenter: "dc2"}, map[string]bool{"app": true}
	for _, c := range []struct {
		proved  time.Time
		seen    observation
		want    time.Time
		problem string
	}{
		{seen: observation{forgets: now}, want: now},
		{seen: observation{err: errors.New("down")}, problem: "not proved on n1 in dc2"},
		{seen: observation{forgets: now, existing: has}, problem: "still has the role"},
		{seen: observation{forgets: now, connected: map[string][]string{"app": {"10.0.0.9:50000"}}}, problem: "open session"},
		{proved: earlier, seen: observation{err: errors.New("down")}, want: earlier},
		{proved: earlier, seen: observation{forgets: now, existing: has}, problem: "still has the role"},
	} {
		r := Role{Spec: roles.Spec{Name: "app"}, Progress: Progress{Proofs: []EndProof{{Node: "n1", EndTime: c.proved}, {Node: "removed"}}}}
		c.seen.node = node
		if got := proofsOf(r, []observation{c.seen}, nil); len(got.Proofs) != 1 || !got.Proofs[0].EndTime.Equal(c.want) || !says(got.Problem, c.problem) {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}

func TestAnEndedBundleThatComesBackIsEndedAgain(t *testing.T) {
	ring := &roles.Ring{Manager: "csm", Authorizer: true, Roles: map[string]roles.Actual{"restored": {}, "replaced": {}},
		Permissions: map[string]map[string][]string{"csm": {"roles/restored": {"ALTER", "DROP"}}}}
	var recorded []Role
	for _, name := range []string{"restored", "replaced", "gone"} {
		recorded = append(recorded, Role{Spec: roles.Spec{Name: name}, Source: FromBundle, State: Ended, phase: Ended, progress: "{}"})
	}
	if got := findDrift(ring, recorded); len(got) != 1 || got[0].Role != "restored" || got[0].State != Ending {
		t.Errorf("%v", got)
	}
}

func TestBatchesKeepEveryItemWithinACommand(t *testing.T) {
	sizes := append(make([]int, 600), 60_000, 60_000, 200_000, 1)
	var lengths []int
	for _, batch := range Batches(sizes, func(size int) int { return size }) {
		lengths = append(lengths, len(batch))
	}
	if got := string(encode(lengths)); got != "[250,250,101,1,1,1]" {
		t.Error(got)
	}
}

func TestSystemAuthNeedsThreeReplicasInEachDataCentre(t *testing.T) {
	const simple, topology = "org.apache.cassandra.locator.SimpleStrategy", "org.apache.cassandra.locator.NetworkTopologyStrategy"
	for _, c := range []struct {
		options       map[string]string
		nodes, remedy string
	}{
		{map[string]string{"class": simple, "replication_factor": "1"}, "a", ""},
		{map[string]string{"class": simple, "replication_factor": "1"}, "aa", "add a third node"},
		{map[string]string{"class": simple, "replication_factor": "3"}, "aaaa", ""},
		{map[string]string{"class": simple, "replication_factor": "3"}, "aaabbb", "'a': 3, 'b': 3}"},
		{map[string]string{"class": topology, "a": "5"}, "aaaaab", "'a': 5, 'b': 1}"},
		{map[string]string{"class": topology, "a": "2"}, "aaa", "'a': 3}"},
		{map[string]string{"class": topology, "a": "3", "b": "1"}, "aaaab", ""},
	} {
		nodes := map[string]int{}
		for _, dc := range c.nodes {
			nodes[string(dc)]++
		}
		if got := judgeReplication(replicas.Layout{Options: c.options, Nodes: nodes}, true); !says(got.Remedy, c.remedy) {
			t.Errorf("%+v: %+v", c, got)
		}
	}
}

func TestARoundHoldsOnlyWhatCouldInterrupt(t *testing.T) {
	for _, c := range []struct {
		round     round
		cachesLag bool
		want      string
	}{
		{round{}, false, "[false,false,false,false]"},
		{round{}, true, "[false,true,true,false]"},
		{round{failed: "writers"}, false, "[false,true,true,false]"},
		{round{incomplete: true}, false, "[false,true,true,true]"},
	} {
		var held []bool
		for _, effect := range []roles.Effect{roles.Gives, roles.Replaces, roles.Gives, roles.Takes} {
			held = append(held, c.round.holds(effect, c.cachesLag))
		}
		if string(encode(held)) != c.want {
			t.Errorf("%+v: holds %v", c, held)
		}
	}
}
