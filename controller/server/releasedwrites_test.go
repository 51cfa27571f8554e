package server

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	v1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// Controllers of two releases apply one log, so they must write the same. The file holds what release 18a3b283 writes for these commands.
func TestStoredResourcesWriteWhatTheReleaseWrites(t *testing.T) {
	log := statetest.Released(t, Modules()...)
	pending, err := log.Store.Pending(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range pending {
		if n < firstUnreleased {
			change := &v1.ChangeSchema{Number: uint32(n)}
			if _, err := log.Propose(t.Context(), state.Proposal{Actor: "system", Command: change}); err != nil {
				t.Fatal(err)
			}
		}
	}
	s := &script{t: t, log: log, seen: len(log.Events(t))}
	s.run(&v1.CreateTenant{Tenant: "acme"})
	s.changeResourcesOfACluster()
	s.changeResourcesOfATenant()
	s.dumpTables()
	s.run(&v1.SetTenantState{Tenant: "acme", State: "suspended"}, &v1.SetTenantState{Tenant: "acme", State: "deleted"})
	s.dumpTables()
	want, err := os.ReadFile("testdata/releasedwrites.txt")
	if got := s.out.String(); err != nil || got != string(want) {
		t.Errorf("the writes differ from testdata/releasedwrites.txt (%v):\n%s", err, got)
	}
}

// firstUnreleased is the lowest schema number that the release lacks.
const firstUnreleased = 9400

// script applies commands, and writes down their events.
type script struct {
	t    *testing.T
	log  *statetest.Log
	seen int
	out  strings.Builder
}

// run returns the raft index of the last command. A refusal shows in the command's event.
func (s *script) run(commands ...proto.Message) uint64 {
	for _, c := range commands {
		s.log.Clock.Advance(time.Second)
		_, _ = s.log.Propose(s.t.Context(), state.Proposal{Actor: "ada", Command: c})
		all := s.log.Events(s.t)
		for _, e := range all[s.seen:] {
			text, err := json.Marshal([]any{e.Type, e.Resource, e.Result, e.Code, e.Details, e.Before, e.After, e.Touched})
			if err != nil {
				s.t.Fatal(err)
			}
			fmt.Fprintf(&s.out, "%s\n", text)
		}
		s.seen = len(all)
	}
	return s.log.Store.Applied()
}

func (s *script) changeResourcesOfACluster() {
	const prod = "tenants/default/clusters/prod"
	rule := func(id, domain string) proto.Message {
		return &v1.SetPodRule{Name: prod + "/podRules/" + id, Issuer: "i", Keys: "{}", Domain: domain, Networks: []string{"10.0.0.0/8"}}
	}
	gateway := func(id, host string) proto.Message {
		return &v1.CreateGateway{Name: prod + "/gateways/" + id, Host: host, MetadataPort: 1, CqlPort: 2, Datacenter: "dc1"}
	}
	s.run(rule("a", ""), gateway("a", "one"),
		&v1.CreateCluster{Name: prod, Uid: "uid", Authority: "tenants/default/authorities/main", Anchors: [][]byte{{1}}},
		rule("a", ""), rule("a", "x"), rule("b", ""),
		&v1.DeletePodRule{Name: prod + "/podRules/b"}, &v1.DeletePodRule{Name: prod + "/podRules/b"},
		gateway("a", "one"), gateway("b", "two"), gateway("c", "two"), gateway("a", "two"), gateway("b", "one"),
		&v1.DeleteGateway{Name: prod + "/gateways/b"}, &v1.DeleteGateway{Name: prod + "/gateways/b"})
}

func (s *script) changeResourcesOfATenant() {
	const acme = "tenants/acme/"
	spec := func(n uint64) []byte { return fmt.Appendf(nil, `{"n":%d}`, n) }
	for _, kind := range []struct {
		collection string
		set        func(name string, revision uint64) proto.Message
		delete     func(name string) proto.Message
	}{
		{"channels", func(name string, r uint64) proto.Message {
			return &v1.SetChannel{Name: name, Revision: r, Spec: &v1.ChannelSpec{Url: fmt.Sprint(r)}, Sealed: spec(r), NextEvent: 7 + r}
		}, func(name string) proto.Message { return &v1.DeleteChannel{Name: name} }},
		{"trustRules", func(name string, r uint64) proto.Message {
			return &v1.SetTrustRule{Name: name, Revision: r, Spec: spec(r), Role: "viewer", Scope: "system"}
		}, func(name string) proto.Message { return &v1.DeleteTrustRule{Name: name} }},
		{"acmeDirectories", func(name string, r uint64) proto.Message {
			return &v1.SetAcmeDirectory{Name: name, Revision: r, Spec: spec(r)}
		},
			func(name string) proto.Message { return &v1.DeleteAcmeDirectory{Name: name} }},
		{"scans", func(name string, r uint64) proto.Message {
			return &v1.CreateScan{Name: name, Spec: spec(r), Owner: "ada"}
		},
			func(name string) proto.Message { return &v1.DeleteScan{Name: name} }},
		{"reports", func(name string, r uint64) proto.Message { return &v1.SaveReport{Name: name, Body: spec(r)} },
			func(name string) proto.Message { return &v1.DeleteReport{Name: name} }},
		{"reportSchedules", func(name string, r uint64) proto.Message {
			return &v1.SaveReportSchedule{Name: name, SavedReport: acme + "reports/a", Body: spec(r), Principal: spec(r), NextMs: 5}
		}, func(name string) proto.Message { return &v1.DeleteReportSchedule{Name: name} }},
		{"complianceProfiles", func(name string, r uint64) proto.Message {
			return &v1.SetComplianceProfile{Name: name, Document: fmt.Sprint(r)}
		},
			func(name string) proto.Message { return &v1.DeleteComplianceProfile{Name: name} }},
	} {
		a, b := acme+kind.collection+"/a", acme+kind.collection+"/b"
		created := s.run(kind.set(a, 0))
		s.run(kind.set(a, 0), kind.set(a, created), kind.set(a, created), kind.set(b, created),
			kind.set(b, 0), kind.delete(b), kind.delete(b))
	}
	s.run(&v1.SkipChannelEvents{Name: acme + "channels/a", NextEvent: 99}, &v1.DeleteReport{Name: acme + "reports/a"},
		&v1.CreateAcmeKey{Directory: acme + "acmeDirectories/a", Id: "k", Sealed: spec(0), Uses: 1, LifetimeMs: 1e6},
		&v1.AdvanceReportSchedule{Name: acme + "reportSchedules/a", DueMs: 5, NextMs: 6, Job: "j", Problem: "p"},
		&v1.SaveReportSchedule{Name: acme + "reportSchedules/a", Body: spec(0), Principal: spec(0), NextMs: 7})
}

func (s *script) dumpTables() {
	for table := range strings.FieldsSeq(`channels trust_rules role_bindings acme_directories acme_keys scans saved_reports report_schedules
		compliance_profiles gateways shared_names pod_rules`) {
		rows, err := state.Read(s.t.Context(), s.log.Store, func(ctx context.Context, q state.Querier) ([]string, error) {
			columns, err := state.Collect(ctx, q, state.Text,
				`SELECT 'quote(' || name || ')' FROM pragma_table_info(?) ORDER BY cid`, table)
			if err != nil {
				return nil, err
			}
			return state.Collect(ctx, q, state.Text, `SELECT `+strings.Join(columns, ` || ' ' || `)+` FROM `+table+` ORDER BY 1`)
		})
		if err != nil {
			s.t.Fatal(err)
		}
		fmt.Fprintln(&s.out, table, rows)
	}
}
