package content

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/inventory"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/assess"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/controller/ops/report/sections"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
)

// withOldPorts lets the fixture assess so many ports that accept TLS 1.0, observed an hour apart.
func (f *fixture) withOldPorts(n int) *fixture {
	f.Assessor = &assess.Assessor{Store: f.Store, Log: f.log, Clock: f.log.Clock,
		Certificates: func(_ context.Context, _ string, now time.Time, take func(*assess.Subject)) error {
			for i := range n {
				address := fmt.Sprintf("192.0.2.%d:443", i)
				take(&assess.Subject{Kind: catalog.Endpoint, Resource: "tenants/default/endpoints/" + address, Label: address,
					Source: "scan dmz", Observed: now.Add(-time.Duration(i) * time.Hour), MaxAge: assess.MaxScanAge,
					Facts: catalog.Facts{"tls": true, "protocols": []string{"TLS 1.0"}}})
			}
			return nil
		}}
	return f
}

func TestAComplianceReportOpensWithItsScopeAndHoldsEverySubject(t *testing.T) {
	t.Parallel()
	f := newFixture(t).withOldPorts(120)
	r := f.must(f.Compliance(t.Context(), "pci-dss"))
	period := f.Now.UTC().Add(-119*time.Hour).Format(sections.MinuteLayout) + " to " + f.Now.UTC().Format(sections.MinuteLayout)
	for got, want := range map[string]string{
		r.Sections[0].Text[0]:                   "CSM assessed 0 nodes, 120 ports",
		r.rows("Scope", 4):                      "Ports scan dmz 120 " + period,
		r.rows("What to fix first", 3):          "120 of 120, such as\n192.0.2.",
		r.rows("Controls", 5):                   "Unknown because the manual part is not attested.",
		r.rows("Where the private keys are", 4): "recovery system external",
		r.rows("Evidence", 9):                   "pci-dss 4.2.1; pci-dss 12.3.3",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
	if n := strings.Count(r.rows("Evidence", 3), "not-met"); n != 120 {
		t.Errorf("the evidence names %d of 120 failing ports", n)
	}
}

func TestReportsCountFindingsThatTheStateDoesNotList(t *testing.T) {
	t.Parallel()
	f := newFixture(t).withOldPorts(120)
	if err := f.Assessor.Assess(t.Context(), "default"); err != nil {
		t.Fatal(err)
	}
	if got := f.must(f.Posture(t.Context(), 30)).figures(); !strings.Contains(got, "Open findings 120;") {
		t.Errorf("posture: %s", got)
	}
	q, err := Compile(ReportDefinition{Source: "findings", GroupBy: "state"}, f.Now)
	if err != nil {
		t.Fatal(err)
	}
	if got := f.must(q.Build(t.Context(), f.Reader)).rows("", 2); got != "open 120" {
		t.Errorf("findings by state: %s", got)
	}
}

func TestPortsThatAcceptTheSameShareARowAndAPartialListSaysSo(t *testing.T) {
	t.Parallel()
	var ports []sections.Port
	for _, host := range []string{"192.0.2.1", "shop.test"} {
		ports = append(ports, describePort(inventory.Port{Host: host, Address: "192.0.2.1:443", Result: probe.Result{
			Encryption: probe.Optional, Protocols: []string{"TLS 1.3"}, Exhaustive: true, Suites: []string{"TLS_AES_128_GCM_SHA256"}}}))
	}
	parts := sections.Ports(ports)
	want := "[[192.0.2.1:443\nshop.test at 192.0.2.1:443 plaintext\nTLS 1.3 TLS_AES_128_GCM_SHA256\n(others not tried)]]"
	if got := fmt.Sprint(parts[0].Table.Rows); got != want || len(parts[1].Table.Rows) != 2 {
		t.Errorf("printed %q, attached %v", got, parts[1].Table.Rows)
	}
}

func TestTheScopeNamesWhatIsNoLongerObserved(t *testing.T) {
	t.Parallel()
	s := scope{}
	s.addSubject(&assess.Subject{Kind: catalog.Node, Label: "prod/n1", Observed: statetest.Start, Unknown: "it is down"}, statetest.Start)
	if got := fmt.Sprint(s.section().Table.Rows); !strings.Contains(got, "1 unknown now, such as prod/n1: it is down") {
		t.Error(got)
	}
}

func TestReportsCoverThePortsOfNodesWithoutAScan(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	instance, err := proto.Marshal(&agentv1.InstanceFacts{Observation: &agentv1.Observation{Time: timestamppb.New(f.Now),
		Ports: []*agentv1.ObservedPort{{Address: "10.0.0.1:7000",
			Result: probe.Pack(probe.Result{Encryption: probe.TLS, KeyExchange: "X25519"})}}}})
	if err != nil {
		t.Fatal(err)
	}
	const cluster = "tenants/default/clusters/prod"
	const node = cluster + "/nodes/n2"
	f.rows.Insert(t, f.log, "clusters", statetest.Row{"name": cluster})
	f.rows.Insert(t, f.log, "nodes", statetest.Row{"name": node, "cluster": cluster, "uid": "u", "incarnation": 1, "instance": instance})
	f.rows.Insert(t, f.log, "agents", statetest.Row{"node": node, "uid": "u", "incarnation": 1, "state": "active"})
	for filter, want := range map[string]string{"": "X25519 classical 1", "management=issued": ""} {
		if got := f.must(f.PostQuantum(t.Context(), filter)).rows("Key exchange", 3); got != want {
			t.Errorf("filter %q: got %q, want %q", filter, got, want)
		}
	}
	if got := f.must(f.Posture(t.Context(), 30)).rows("Scope", 3); !strings.Contains(got, "Ports ring prod 1") {
		t.Errorf("scope of the posture: %s", got)
	}
}
