package survey_test

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/cassandra-security-manager/csm/agent/survey"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql/cqltest"
)

const heading = "Clients by protocol version\n"

var noon = time.Date(2027, 1, 3, 12, 0, 0, 0, time.UTC)

func TestTheRecordIsReadInBothForms(t *testing.T) {
	want := map[string]string{"10.0.0.1": "11:59:58", "10.0.0.7": "03:00:00", "fe80::1": "04:00:00"}
	ms := func(before time.Duration) int64 { return noon.Add(-before).UnixMilli() }

	for name, output := range map[string]string{
		"JMX": fmt.Sprintf("%s4/v4 /10.0.0.7 %d\n5/v5 /10.0.0.7 %d\n4/v4 n1/10.0.0.1 %d\n4/v4 /fe80:0:0:0:0:0:0:1%%2 %d\n",
			heading, ms(9*time.Hour), ms(10*time.Hour), ms(2*time.Second), ms(8*time.Hour)),
		"nodetool in India": "a warning\n" + heading + "\nProtocol-Version IP-Address Last-Seen\n4/v4  /10.0.0.7  Jan 03, 2027 08:30:00\n" +
			"4/v4  /10.0.0.1  Jan 03, 2027 17:29:58\n4/v4  /fe80:0:0:0:0:0:0:1  Jan 03, 2027 09:30:00\n\n",
	} {
		r, err := survey.ParseRecord(output, noon)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}

		got := map[string]string{}
		for address, at := range r.Last {
			got[address.String()] = at.UTC().Format(time.TimeOnly)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}

	for _, output := range []string{"", "Total connected clients: 0", heading + "4/v4 host 1", heading + "4/v4 /10.0.0.7 janv. 03, 2027 08:30:00"} {
		if _, err := survey.ParseRecord(output, noon); err == nil {
			t.Errorf("%q: got no error", output)
		}
	}
}

func TestAHundredAddressesOfOneVersionFillTheRecord(t *testing.T) {
	for _, c := range []struct {
		v4, v5 int
		isFull bool
	}{{99, 0, false}, {100, 0, true}, {60, 60, true}} {
		output := heading
		for i := range c.v4 + c.v5 {
			output += fmt.Sprintf("%d /10.0.1.%d %d\n", 4+min(i/c.v4, 1), i, noon.UnixMilli())
		}
		r, err := survey.ParseRecord(output, noon)
		if err != nil {
			t.Fatal(err)
		}

		got := new(survey.History).Add(r, func(netip.Addr) bool { return false }, noon)
		if got.Full != c.isFull || len(got.Clients) != min(c.v4+c.v5, 100) {
			t.Errorf("%+v: got full %t with %d clients", c, got.Full, len(got.Clients))
		}
	}
}

func TestOnlyConnectionsThatNoListShowedAreBrief(t *testing.T) {
	var h survey.History
	at := func(second int) time.Time { return noon.Add(time.Duration(second) * time.Second) }
	isOwn := func(a netip.Addr) bool { return a.As4()[3] == 1 }

	// Hosts are the last byte of an address. ports has their connections, and is nil if the list fails. last is in seconds.
	for i, step := range []struct {
		name  string
		ports map[byte]int
		last  map[byte]int
		want  string
	}{
		{"without a list", nil, map[byte]int{1: -1, 5: -50}, "5@-50"},
		{"the list explains it", map[byte]int{5: 4000}, map[byte]int{1: 59, 5: -50, 7: 30}, "7@30"},
		{"a job beside an application", map[byte]int{5: 4000}, map[byte]int{5: 70, 7: 30}, "5@70 7@30"},
		{"a client that came after the list", map[byte]int{5: 4001}, map[byte]int{5: 170, 7: 30, 8: 181}, "5@70 7@30"},
		{"the next list has it", map[byte]int{8: 4000}, map[byte]int{5: 170, 7: 30, 8: 181}, "5@70 7@30"},
		{"Cassandra has restarted", map[byte]int{}, nil, "5@70 7@30"},
	} {
		now := at(60 * i)
		if step.ports != nil {
			var rows []cql.Row
			for host, port := range step.ports {
				rows = append(rows, cql.Row{"address": {10, 0, 0, host}, "port": cqltest.Number(port)})
			}
			reader := &canned{t: t, rows: map[string][]cql.Row{"clients": rows}}
			if _, err := h.Clients(t.Context(), reader, nil, func() time.Time { return now }); err != nil {
				t.Fatal(err)
			}
		}

		record := survey.Record{Last: map[netip.Addr]time.Time{}}
		for host, second := range step.last {
			record.Last[netip.AddrFrom4([4]byte{10, 0, 0, host})] = at(second)
		}

		var got []string
		for _, c := range h.Add(record, isOwn, now).Clients {
			got = append(got, fmt.Sprint(c.Address[3], "@", c.Time.AsTime().Sub(noon).Seconds()))
		}
		if strings.Join(got, " ") != step.want {
			t.Errorf("%s: got %q, want %q", step.name, got, step.want)
		}
	}

	if got := h.Add(survey.Record{}, isOwn, noon.AddDate(0, 0, 31)).Clients; len(got) > 0 {
		t.Errorf("after 31 days: got %v, want none", got)
	}
}

func TestToolsAreKnownByTheirNamesAndKeyspace(t *testing.T) {
	named := func(host byte, name string) cql.Row {
		return cql.Row{"address": {10, 0, 0, host}, "client_options": cqltest.Pairs("APPLICATION_NAME", name)}
	}
	var tools survey.Tools
	describe := func() (out string) {
		for _, tool := range tools.Facts() {
			out += fmt.Sprint(tool.Name, tool.Address)
		}
		return out
	}

	tools.Find(t.Context(), &canned{t: t, rows: map[string][]cql.Row{"reaper_db": {{}}, "client_options": {
		named(2, "Spark-Cassandra-Connector-app-1"), named(3, "DataStax Bulk Loader LOAD_1"), named(4, "shop")}}}, nil)
	if got, want := describe(), "dsbulk[10 0 0 3]reaper[]spark[10 0 0 2]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}

	failing := &canned{t: t, fails: map[string]error{"SELECT": &cql.Error{}}}
	tools.Find(t.Context(), failing, []*agentv1.SeenClient{{Address: []byte{10, 0, 0, 9}, Driver: "Cassandra Reaper"}})
	if got, want := describe(), "dsbulk[10 0 0 3]reaper[10 0 0 9]spark[10 0 0 2]"; got != want {
		t.Errorf("later: got %s, want %s", got, want)
	}
}
