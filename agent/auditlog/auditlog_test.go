package auditlog

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/bounds"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// recording returns the start of a file that a real Cassandra wrote. Every password and value in it contains SECRET.
func recording(t testing.TB, version string) []byte {
	data, err := os.ReadFile("testdata/" + version + ".cq4.gz")
	must(t, err)
	r, err := gzip.NewReader(bytes.NewReader(data))
	must(t, err)
	data, err = io.ReadAll(r)
	must(t, err)
	return data
}

// fixture stands for a controller, which may be down, and for Cassandra's JMX.
type fixture struct {
	agentv1.AgentServiceClient
	View
	t                                *testing.T
	watcher                          *Watcher
	down                             error
	events, logins, uses, categories []string
	report                           *agentv1.ReportUsageRequest
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{t: t, View: View{Now: time.Unix(1e9, 0), Dir: t.TempDir(), Up: true}, categories: []string{"AUTH", "DDL", "DML"}}
	f.Target = &agentv1.UsageTarget{Id: 1, EndTime: timestamppb.New(f.Now.Add(time.Hour))}
	f.restartAgent()
	return f
}

func (f *fixture) restartAgent() {
	f.watcher = Open(Options{File: filepath.Join(f.Dir, "memory.json"), Auditor: f,
		Call: func(ctx context.Context, call func(context.Context, agentv1.AgentServiceClient) error) error {
			if f.down != nil {
				return f.down
			}
			return call(ctx, f)
		}})
	f.t.Cleanup(f.watcher.Close)
}

func (f *fixture) poll(after time.Duration) {
	f.Now = f.Now.Add(after)
	if err := f.watcher.Poll(f.t.Context(), f.View); f.down == nil {
		must(f.t, err)
	}
}

func (f *fixture) write(name string, data []byte) {
	must(f.t, os.WriteFile(filepath.Join(f.Dir, name), data, 0o600))
}

func (f *fixture) Audit(_ context.Context, add, remove []string) (cassandra.AuditOptions, error) {
	f.categories = slices.DeleteFunc(append(f.categories, add...), func(c string) bool { return slices.Contains(remove, c) })
	return cassandra.AuditOptions{Enabled: true, Logger: cassandra.BinAuditLogger,
		Filters: map[string]string{"included_categories": strings.Join(f.categories, ",")}}, nil
}

func (f *fixture) ReportSecurityEvents(_ context.Context, r *agentv1.ReportSecurityEventsRequest, _ ...grpc.CallOption) (
	*agentv1.ReportSecurityEventsResponse, error) {
	for _, e := range r.Events {
		if r.Kind == login {
			f.logins = append(f.logins, e.Role)
			continue
		}
		f.events = append(f.events, strings.TrimSpace(fmt.Sprintf("%dx %s@%s %s", e.Count, e.Role, e.Client, e.Action)))
	}
	return nil, bounds.Check(r)
}

func (f *fixture) ReportUsage(_ context.Context, r *agentv1.ReportUsageRequest, _ ...grpc.CallOption) (
	*agentv1.ReportUsageResponse, error) {
	for _, u := range r.Uses {
		if u.Role == "app" {
			f.uses = append(f.uses, u.Permission+" "+u.Keyspace+"."+u.Table)
		}
	}
	f.report = r
	return nil, bounds.Check(r)
}

// The recording has a password that Cassandra did not mask, one typed as a user name, and a value that imitates an entry.
const recordedEvents = `1x cassandra@127.0.0.1 CREATE ROLE app WITH PASSWORD = ? AND LOGIN = true
1x cassandra@127.0.0.1 CREATE ROLE IF NOT EXISTS 'Reader' WITH LOGIN = true AND PASSWORD = ?
1x cassandra@127.0.0.1 GRANT ALL ON ALL KEYSPACES TO app
1x cassandra@127.0.0.1 GRANT 'Reader' TO app
1x cassandra@127.0.0.1 REVOKE SELECT ON shop.orders FROM 'Reader'
1x cassandra@127.0.0.1 ADD IDENTITY 'spiffe://a/b' TO ROLE 'app'
1x cassandra@127.0.0.1 DROP ROLE old
1x cassandra@127.0.0.1 ALTER ROLE app WITH PASSWORD = ? AND SUPERUSER = false
1x cassandra@127.0.0.1 CREATE USER h WITH HASHED PASSWORD ? SUPERUSER
2x app@127.0.0.1
1x @127.0.0.1
1x Reader@127.0.0.1 CREATE statement
2x Reader@127.0.0.1 MODIFY on table shop.orders
1x app@127.0.0.1 SELECT on table system_views.clients`

func TestEventsArriveOnceAndWithoutValuesAfterAnOutage(t *testing.T) {
	f := newFixture(t)
	f.write("1.cq4", recording(t, "5.0.8"))
	f.down = errors.New("no controller")
	f.poll(0)
	if bytes.Contains(f.watcher.saved, []byte("SECRET")) {
		t.Errorf("the agent has saved a secret: %s", f.watcher.saved)
	}
	f.down = nil
	for range 2 {
		f.restartAgent()
		f.poll(time.Minute)
	}
	if got := strings.Join(f.events, "\n"); got != recordedEvents {
		t.Errorf("the events are:\n%s", got)
	}
	want := "MODIFY shop.orders, SELECT shop.stock, MODIFY shop.Items, SELECT shop.Items, MODIFY shop.stock, CREATE shop., ALTER shop."
	if got := strings.Join(f.uses, ", "); got != want {
		t.Errorf("the uses are %s", got)
	}
}

func TestTheLogOfCassandra4IsRead(t *testing.T) {
	f := newFixture(t)
	f.write("1.cq4", recording(t, "4.1.10"))
	if f.poll(0); len(f.events) != 3 || f.events[1] != "1x app@127.0.0.1" || f.events[2] != "1x app@127.0.0.1 SELECT on table shop.orders" {
		t.Errorf("the events are %q", f.events)
	}
}

func TestABrokenFileIsReportedAndHidesNoLaterOne(t *testing.T) {
	f := newFixture(t)
	f.write("1.cq4", []byte("\x04\x00\x00\x00text"))
	f.poll(0)
	if _, err := f.watcher.Unreadable(); err == nil || !strings.Contains(f.report.Gap, "1.cq4") {
		t.Errorf("error %v, report %v", err, f.report)
	}
	f.write("2.cq4", recording(t, "5.0.8"))
	f.poll(0)
	f.poll(0)
	if _, err := f.watcher.Unreadable(); err != nil || strings.Join(f.events, "\n") != recordedEvents {
		t.Errorf("error %v, events %q", err, f.events)
	}
}

func TestAFloodIsCountedInBoundedEvents(t *testing.T) {
	f := newFixture(t)
	for range 2 {
		for i := range 1000 {
			f.watcher.memory.Events.add(entry{kind: "LOGIN_ERROR", client: fmt.Sprint("fd00::", i)})
		}
		f.poll(Interval)
	}
	if len(f.events) != 21 || f.events[20] != "980x @" {
		t.Errorf("the events of one minute are %q", f.events)
	}
}

func TestQueriesAreLoggedOnlyWhileAnObservationMayRun(t *testing.T) {
	f := newFixture(t)
	expect := func(when, want string) {
		t.Helper()
		if f.poll(Interval); strings.Join(f.categories, ",") != want {
			t.Fatalf("%s the categories are %q", when, f.categories)
		}
	}
	const own, wide = "AUTH,DDL,DML", "AUTH,DDL,DML,QUERY"
	expect("at the start", wide)
	f.Process, f.categories = "restarted", f.categories[:3]
	expect("after a restart", wide)
	f.Refusal = "the disk is full"
	expect("with a full disk", own)
	f.Refusal = ""
	expect("with free space", wide)
	f.restartAgent()
	f.Target, f.down, f.Now = nil, errors.New("no controller"), f.Now.Add(time.Hour)
	expect("at the end", own)
	f.down = nil
	if f.poll(Interval); !f.report.Finished || f.report.Seconds != 5 || f.report.Gap != "the disk is full" {
		t.Errorf("the last report is %v", f.report)
	}
}

func FuzzRecord(f *testing.F) {
	for _, record := range bytes.Split(recording(f, "5.0.8"), []byte("\xc7version"))[1:] {
		f.Add(bytes.TrimRight(record, "\x00"))
	}
	f.Fuzz(func(t *testing.T, record []byte) {
		message, _ := messageOf(record)
		e, _ := parseEntry(message)
		var b backlog
		b.add(e)
		for _, events := range b.Pending {
			must(t, bounds.Check(events[0]))
		}
		for _, u := range usesOf(e) {
			must(t, bounds.Check(&agentv1.PermissionUse{Role: u.Role, Keyspace: u.Keyspace, Table: u.Table}))
		}
	})
}

func TestARoleThatKeepsLoggingInIsNotReportedEachTime(t *testing.T) {
	f := newFixture(t)
	for _, after := range []time.Duration{0, time.Minute, loginPrecision} {
		f.watcher.memory.Events.add(entry{kind: "LOGIN_SUCCESS", role: "dba2", time: f.Now.Add(after)})
		if err := f.watcher.reportEvents(t.Context(), login, f.Now); err != nil {
			t.Fatal(err)
		}
	}

	if want := []string{"dba2", "dba2"}; !slices.Equal(f.logins, want) {
		t.Errorf("got %q, want %q", f.logins, want)
	}
}
