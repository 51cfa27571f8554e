package survey_test

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/survey"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql/cqltest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// canned answers statements by their beginning, and refuses all that is no SELECT.
type canned struct {
	t     *testing.T
	rows  map[string][]cql.Row
	fails map[string]error
	more  bool
	asked []string
}

func (c *canned) Query(_ context.Context, statement string, level cql.Consistency, _ int) ([]cql.Row, bool, error) {
	if !strings.HasPrefix(statement, "SELECT ") {
		c.t.Errorf("this is no SELECT: %s", statement)
	}
	c.asked = append(c.asked, level.String()+" "+statement)
	for part, err := range c.fails {
		if strings.Contains(level.String()+" "+statement, part) {
			return nil, false, err
		}
	}
	best := ""
	for part := range c.rows {
		if strings.Contains(statement, part) && len(part) > len(best) {
			best = part
		}
	}
	return c.rows[best], c.more, nil
}

func uuid(n byte) []byte { return append(make([]byte, 15), n) }

func client(address byte, user, driver, tls string) cql.Row {
	r := cql.Row{"address": {10, 0, 0, address}, "username": []byte(user), "driver_name": []byte(driver),
		"driver_version": []byte("1.0"), "protocol_version": cqltest.Number(5)}
	if tls != "" {
		r["ssl_enabled"], r["ssl_protocol"] = []byte{1}, []byte(tls)
	} else {
		r["ssl_enabled"] = []byte{0}
	}
	return r
}

func TestConnectionsAreCountedByWhoAndHow(t *testing.T) {
	c := &canned{t: t, rows: map[string][]cql.Row{"system_views.clients": {client(1, "app", "java", "TLSv1.3"),
		client(1, "app", "java", "TLSv1.3"), client(2, "old", "php", ""),
		client(2, "old", "php", ""), client(9, "csm", cql.DriverName, "TLSv1.3"), {"username": []byte("no address")}}}}
	f, err := survey.Clients(t.Context(), c, nil)
	if err != nil || f.Encrypted != 2 || f.Plaintext != 2 || len(f.Seen) != 2 || f.Seen[0].User != "old" ||
		f.Seen[0].Connections != 2 || f.Seen[1].Tls != "TLSv1.3" || f.Truncated {
		t.Errorf("%v %v", f, err)
	}
	if len(f.PlaintextClients) != 1 || f.PlaintextClients[0].Address != "10.0.0.2" || f.PlaintextClients[0].Driver != "php 1.0" {
		t.Errorf("%v", f.PlaintextClients)
	}
}

func TestConnectionsSinceTheLeafAreToldApart(t *testing.T) {
	var rows []cql.Row
	for i, tls := range []string{"TLSv1.3", "TLSv1.3", ""} {
		r := client(1, "app", "java", tls)
		r["port"] = cqltest.Number(40000 + i)
		rows = append(rows, r)
	}
	rows = append(rows, client(1, "app", "java", "TLSv1.3")) // without a port
	f, err := survey.Clients(t.Context(), &canned{t: t, rows: map[string][]cql.Row{"system_views.clients": rows}},
		func(a netip.AddrPort) bool { return a.String() != "10.0.0.1:40000" })
	if err != nil || len(f.Seen) != 2 || f.Seen[0].Fresh != 0 || f.Seen[1].Connections != 3 || f.Seen[1].Fresh != 1 {
		t.Errorf("%v %v", f, err)
	}
}

func TestTooManyClientsAreToldAsTooMany(t *testing.T) {
	var rows []cql.Row
	for i := range 1000 {
		tls := "TLSv1.3"
		if i >= 900 {
			tls = ""
		}
		rows = append(rows, client(byte(i), fmt.Sprint("user", i), strings.Repeat("ü", 200), tls))
	}
	f, err := survey.Clients(t.Context(), &canned{t: t, rows: map[string][]cql.Row{"clients": rows}}, nil)
	if err != nil || len(f.Seen) != 200 || !f.Truncated || f.Plaintext != 100 || len(f.PlaintextClients) != 50 || f.Seen[99].Tls != "" {
		t.Errorf("%d seen, %d plaintext told, truncated %v, %v", len(f.Seen), len(f.PlaintextClients), f.Truncated, err)
	}
	if len(f.Seen[0].Driver) > 128 {
		t.Errorf("a driver's name of %d bytes", len(f.Seen[0].Driver))
	}
	f, _ = survey.Clients(t.Context(), &canned{t: t, rows: map[string][]cql.Row{"clients": rows[:1]}, more: true}, nil)
	if !f.Truncated {
		t.Error("there were more rows")
	}
}

// ringOf is a ring as node self of two data centres sees it.
func ringOf(t *testing.T, self byte, dcs map[byte]string, replication ...string) *canned {
	c := &canned{t: t, fails: map[string]error{}, rows: map[string][]cql.Row{
		"FROM system.local": {{"host_id": uuid(self), "data_center": []byte(dcs[self]),
			"partitioner": []byte("org.apache.cassandra.dht.Murmur3Partitioner"), "tokens": tokens(self)}},
		"FROM system_schema.keyspaces": {{"keyspace_name": []byte("system_distributed"), "replication": cqltest.Pairs(replication...)},
			{"keyspace_name": []byte("system"), "replication": cqltest.Pairs("class", "org.apache.cassandra.locator.LocalStrategy")}},
		"FROM system_schema.columns": {{"column_name": []byte("view_name"), "kind": []byte("partition_key"),
			"position": cqltest.Number(1)}, {"column_name": []byte("status"), "kind": []byte("regular")},
			{"column_name": []byte("keyspace_name"), "kind": []byte("partition_key"), "position": cqltest.Number(0)}},
	}}
	for n, dc := range dcs {
		if n != self {
			c.rows["FROM system.peers_v2"] = append(c.rows["FROM system.peers_v2"],
				cql.Row{"peer": {10, 0, 0, n}, "peer_port": cqltest.Number(7000), "host_id": uuid(n), "data_center": []byte(dc)})
			c.rows[fmt.Sprintf("tokens FROM system.peers_v2 WHERE peer = '10.0.0.%d' AND peer_port = 7000",
				n)] = []cql.Row{{"tokens": tokens(n)}}
		}
	}
	return c
}

func tokens(n byte) []byte {
	return cqltest.Texts(fmt.Sprint(int(n)*1000), fmt.Sprint(100000+int(n)*1000))
}

var (
	simple   = []string{"class", "org.apache.cassandra.locator.SimpleStrategy", "replication_factor", "3"}
	topology = []string{"class", "org.apache.cassandra.locator.NetworkTopologyStrategy", "east", "3", "west", "3"}
)

func six() map[byte]string {
	return map[byte]string{1: "east", 2: "east", 3: "east", 4: "west", 5: "west", 6: "west"}
}

func TestEachMemberIsReadOfByThreeOthersTwoOfThemInItsDataCentre(t *testing.T) {
	readers, near := map[byte]int{}, map[byte]int{}
	for self := range six() {
		f, err := survey.Ring(t.Context(), ringOf(t, self, six(), simple...), "")
		if err != nil || len(f.Probes) > 5 {
			t.Fatal(f, err)
		}
		for _, p := range f.Probes {
			n := p.HostId[15]
			readers[n]++
			if six()[n] == six()[self] {
				near[n]++
			}
			if n == self {
				t.Errorf("%d reads of itself", self)
			}
		}
	}
	for n := range six() {
		if readers[n] < 3 || near[n] != 2 {
			t.Errorf("member %d is read of by %d others, %d of its data centre", n, readers[n], near[n])
		}
	}
}

func TestOneTokenOfTheMembersOwnRangeIsReadAtEachQuorumThatTellsOfIt(t *testing.T) {
	c := ringOf(t, 2, six(), topology...)
	f, err := survey.Ring(t.Context(), c, "")
	if err != nil {
		t.Fatal(err)
	}
	p := f.Probes[0] // 3, of the same data centre
	if p.HostId[15] != 3 || p.Token != 3000 || p.Table != survey.DefaultTable || levelsOf(p) != "LOCAL_QUORUM QUORUM ALL" {
		t.Errorf("%v", p)
	}
	if other := f.Probes[1]; levelsOf(other) != "QUORUM ALL" {
		t.Errorf("a quorum of the own data centre says nothing of %v", other)
	}
	want := `QUORUM SELECT "keyspace_name" FROM "system_distributed"."view_build_status" WHERE token("keyspace_name", "view_name") > 2999 AND token("keyspace_name", "view_name") <= 3000 LIMIT 1`
	if !slices.Contains(c.asked, want) {
		t.Errorf("not asked: %s\nbut %s", want, strings.Join(c.asked, "\n"))
	}
}

func levelsOf(p *agentv1.RangeProbe) string {
	var out []string
	for _, a := range p.Answers {
		out = append(out, a.Consistency)
	}
	return strings.Join(out, " ")
}

func TestWhatARangeAnsweredIsToldAsItCame(t *testing.T) {
	unavailable := &cql.Error{Code: 0x1000, Message: "Cannot achieve consistency level QUORUM"}
	c := ringOf(t, 1, six(), topology...)
	c.fails[`QUORUM SELECT "keyspace_name"`] = unavailable // LOCAL_QUORUM too
	f, err := survey.Ring(t.Context(), c, "")
	if err != nil || f.Probes[0].Answers[0].Ok || !strings.Contains(f.Probes[0].Answers[1].Error, "Cannot achieve") ||
		!f.Probes[0].Answers[2].Ok {
		t.Errorf("%v %v", f, err)
	}
	c.fails = map[string]error{`ALL SELECT`: cql.ErrLate}
	if f, err = survey.Ring(t.Context(), c, ""); err != nil || f.Probes[0].Answers[2].Ok || f.Probes[0].Answers[2].Error == "" {
		t.Errorf("late: %v %v", f, err)
	}
	c.fails = map[string]error{`LOCAL_QUORUM SELECT`: cql.ErrLate}
	if f, err = survey.Ring(t.Context(), c, ""); err != nil || levelsOf(f.Probes[0]) != "LOCAL_QUORUM QUORUM" {
		t.Errorf("ALL is not worth the time when a member is late: %v %v", f, err)
	}
	c.fails = map[string]error{`LIMIT 1`: errors.New("connection reset")}
	if _, err = survey.Ring(t.Context(), c, ""); !fault.HasReason(err, "cql-failed") {
		t.Errorf("a connection that broke: %v", err)
	}
	c.fails = map[string]error{`LIMIT 1`: &cql.Error{Code: 0x2100}}
	if f, err = survey.Ring(t.Context(), c, ""); err != nil || f.Reason != "cql-not-granted" || len(f.Probes) != 0 ||
		!strings.Contains(f.Unprobed, "GRANT SELECT ON "+survey.DefaultTable) {
		t.Errorf("not granted is no failure of the ring: %v %v", f, err)
	}
}

// Member 1 of six probes member 2.
func TestOnlyWhatAHealthyRingAnswersIsAsked(t *testing.T) {
	const nts, ss = "org.apache.cassandra.locator.NetworkTopologyStrategy", "org.apache.cassandra.locator.SimpleStrategy"
	one := map[byte]string{1: "east", 2: "east", 3: "east", 4: "east", 5: "east", 6: "west"}
	for name, c := range map[string]struct {
		dcs         map[byte]string
		replication []string
		want        string
		token       int64
	}{
		"shipped, two data centres: some ranges have one replica here": {six(), simple, "QUORUM ALL", 2000},
		"shipped, all but one member here":                             {one, simple, "LOCAL_QUORUM QUORUM ALL", 6000}, // its replicas are 6, 1 and 2: the range that fails first without 2
		"three replicas in each":                                       {six(), topology, "LOCAL_QUORUM QUORUM ALL", 2000},
		"transient replicas": {six(),
			[]string{"class", nts, "east", "3/1", "west", "3/1"}, "LOCAL_QUORUM QUORUM ALL", 2000},
		"one replica": {six(),
			[]string{"class", ss, "replication_factor", "1"}, "QUORUM ALL", 2000},
		"more replicas wanted than there are members": {six(),
			[]string{"class", nts, "east", "5", "west", "3"}, "LOCAL_QUORUM QUORUM", 2000},
		"a data centre that is gone": {six(),
			[]string{"class", nts, "east", "3", "gone", "3"}, "LOCAL_QUORUM", 2000},
		"no quorum can ever be reached": {six(), []string{"class", nts, "east", "7"}, "", 0},
		"everywhere": {six(), []string{"class", "x.EverywhereStrategy"},
			"QUORUM ALL", 2000},
		"each node its own": {six(), []string{"class", "x.LocalStrategy"}, "", 0},
		"a strategy of one's own": {six(),
			[]string{"class", "com.example.Odd", "replication_factor", "3"}, "", 0},
	} {
		t.Run(name, func(t *testing.T) {
			f, err := survey.Ring(t.Context(), ringOf(t, 1, c.dcs, c.replication...), "")
			if err != nil {
				t.Fatal(err)
			}
			if p := f.Probes[0]; levelsOf(p) != c.want || p.Token != c.token {
				t.Errorf("asked %q of token %d, want %q of %d", levelsOf(p), p.Token, c.want, c.token)
			}
			if (c.want == "") != (f.Reason == "not-answerable" && f.Unprobed != "") {
				t.Errorf("%q %q", f.Reason, f.Unprobed)
			}
		})
	}
}

func TestALevelThatAGuardrailForbidsSaysNothingOfTheRing(t *testing.T) {
	c := ringOf(t, 1, six(), topology...)
	guardrail := &cql.Error{Code: 0x2200, Message: "Provided values [QUORUM] are not allowed for Read Consistency Levels"}
	c.fails[`LIMIT 1`] = guardrail
	f, err := survey.Ring(t.Context(), c, "")
	if err != nil || len(f.Probes[0].Answers) != 0 || f.Reason != "not-answerable" || !strings.Contains(f.Unprobed, "not allowed") {
		t.Errorf("%v %v", f, err)
	}
}

func TestAMemberWithoutTokensHoldsNothing(t *testing.T) {
	c := ringOf(t, 1, six(), topology...)
	c.rows["tokens FROM system.peers_v2 WHERE peer = '10.0.0.2' AND peer_port = 7000"] = []cql.Row{{"tokens": nil}}
	f, err := survey.Ring(t.Context(), c, "")
	if err != nil || levelsOf(f.Probes[0]) != "" || levelsOf(f.Probes[1]) != "LOCAL_QUORUM QUORUM" {
		t.Errorf("%v %v", f, err)
	}
	c.rows["tokens FROM system.peers_v2 WHERE peer = '10.0.0.2' AND peer_port = 7000"] = []cql.Row{{"tokens": cqltest.Texts("-9223372036854775808")}}
	if f, err = survey.Ring(t.Context(), c, ""); err != nil || f.Probes[0].Token != 9223372036854775807 {
		t.Errorf("the smallest token ends the range that goes around: %v %v", f, err)
	}
}

func TestMembersWithoutAReplicaAreNotReadOf(t *testing.T) {
	f, err := survey.Ring(t.Context(),
		ringOf(t, 1, six(), "class", "org.apache.cassandra.locator.NetworkTopologyStrategy", "east", "3", "west", "0"), "")
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range f.Probes {
		if east := p.HostId[15] <= 3; east != (len(p.Answers) > 0) {
			t.Errorf("%v", p)
		}
	}
	c := ringOf(t, 1, six(), simple...)
	c.rows["FROM system.local"][0]["partitioner"] = []byte("org.apache.cassandra.dht.RandomPartitioner")
	if f, err := survey.Ring(t.Context(), c, ""); err != nil || f.Reason != "partitioner" || len(f.Probes) != 0 {
		t.Errorf("another partitioner: %v %v", f, err)
	}
	c = ringOf(t, 1, map[byte]string{1: "east"}, simple...)
	if f, err := survey.Ring(t.Context(), c, ""); err != nil || len(f.Probes) != 0 || f.Unprobed != "" {
		t.Errorf("a ring of one: %v %v", f, err)
	}
	c.rows["FROM system_schema.columns"] = nil
	if _, err := survey.Ring(t.Context(), c, "ks.none"); !fault.HasReason(err, "cql-no-table") {
		t.Errorf("no such table: %v", err)
	}
}

func TestKeyspacesOfOneReplicaAreNamed(t *testing.T) {
	c := ringOf(t, 1, six(), simple...)
	c.rows["FROM system_schema.keyspaces"] = append(c.rows["FROM system_schema.keyspaces"],
		cql.Row{"keyspace_name": []byte("b"), "replication": cqltest.Pairs("class", "x.NetworkTopologyStrategy", "east", "3", "west", "1")},
		cql.Row{"keyspace_name": []byte("a"), "replication": cqltest.Pairs("class", "x.SimpleStrategy", "replication_factor", "1")},
		cql.Row{"keyspace_name": []byte("c"), "replication": cqltest.Pairs("class", "x.EverywhereStrategy")})
	f, err := survey.Ring(t.Context(), c, "")
	if err != nil || !slices.Equal(f.SingleReplica, []string{"a", "b"}) {
		t.Errorf("%v %v", f.GetSingleReplica(), err)
	}
}

func TestWhatIsUnderWay(t *testing.T) {
	c := &canned{t: t, fails: map[string]error{}, rows: map[string][]cql.Row{
		"streaming": {{"operation": []byte("Bootstrap"), "status": []byte("start"), "peers": cqltest.Texts("/10.0.0.2:7000")},
			{"status": []byte("success")}, {"status": []byte("failure")}},
		"repairs": {{"keyspace_name": []byte("ks"), "status": []byte("repair_start"), "completed": {0}}, {"completed": {1}}}}}
	works, err := survey.Works(t.Context(), c)
	if err != nil || len(works) != 2 || works[0].Kind != "stream" ||
		!strings.Contains(works[0].Detail, "Bootstrap with [/10.0.0.2:7000]: start") || works[1].Kind != "repair" ||
		!strings.Contains(works[1].Detail, "of ks") {
		t.Errorf("%v %v", works, err)
	}
	c.fails["repairs"] = &cql.Error{Code: 0x2200, Message: "unconfigured table"}
	if _, err := survey.Works(t.Context(), c); !fault.HasReason(err, "cql-no-table") {
		t.Errorf("4.0: %v", err)
	}
	c.fails["repairs"] = &cql.Error{Code: 0x2100}
	if _, err := survey.Works(t.Context(), c); !fault.HasReason(err, "cql-not-granted") {
		t.Errorf("not granted: %v", err)
	}
}

func TestARepairNamesAllItsParticipantsOrNone(t *testing.T) {
	for list, want := range map[string]int{
		"/10.0.0.2:7000 db3.example/10.0.0.3:7000 /[fd00:0:0:0:0:0:0:4]:7000": 3,
		"/10.0.0.2:7000 db3.example":                                          0,
		strings.Repeat("/10.0.0.2:7000 ", 65):                                 0,
	} {
		row := cql.Row{"completed": {0}, "participants": cqltest.Texts(strings.Fields(list)...)}
		works, err := survey.Works(t.Context(), &canned{t: t, rows: map[string][]cql.Row{"streaming": {}, "repairs": {row}}})
		if err != nil || len(works[0].Participants) != want {
			t.Errorf("%.80s: got %v and %v, want %d participants", list, works, err, want)
		}
	}
}

func TestManyRepairsHideNoOtherStream(t *testing.T) {
	streams := append(slices.Repeat([]cql.Row{{"operation": []byte("Repair")}}, 30), cql.Row{"operation": []byte("Rebuild")})

	works, err := survey.Works(t.Context(), &canned{t: t, rows: map[string][]cql.Row{"streaming": streams, "repairs": {}}})
	if err != nil || len(works) != 2 || !strings.HasPrefix(works[0].Detail, "Rebuild") {
		t.Errorf("got %v and %v, want the rebuild and one repair", works, err)
	}
}
