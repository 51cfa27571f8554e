package reviewapi_test

import (
	"crypto/tls"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// fixture is an open review of the file's role shop, which dev owns, and of a foreign role. No leader runs, so roles stay
// as the commands leave them. test/e2e/database has the rest on real rings.
type fixture struct {
	*resttest.World
	t               *testing.T
	cluster, review string
	dev             tls.Certificate
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{World: resttest.New(t, nil), t: t}
	f.cluster = f.Cluster("prod")
	f.review = f.cluster + "/accessReviews/q4"
	f.dev, _, _ = f.Holder("dev", "developer", "tenants/default")
	f.propose("", &clusterv1.ConnectDatabase{Cluster: f.cluster, Role: "csm", SealedPassword: []byte("unused")})
	f.propose("", f.setShop(`{"role":"shop","login":true}`))
	f.propose("", &clusterv1.StartAccessReview{Name: f.review, Title: "Q4", DueMs: f.Log.Clock.Now().Add(time.Hour).UnixMilli(), Complete: true,
		Items: [][]byte{[]byte(`{"role":"shop","source":"file","owner":"certificate:dev"}`), []byte(`{"role":"legacy","source":"foreign"}`),
			[]byte(`{"role":"self","source":"group","owner":"certificate:dev","holder":"user:dev"}`)}})
	return f
}

func (f *fixture) setShop(spec string) proto.Message {
	return &clusterv1.SetDatabaseRoles{Cluster: f.cluster,
		Changes: []*clusterv1.DatabaseRoleChange{{Role: "shop", Source: database.FromFile, Spec: []byte(spec)}}}
}

// propose requires a command to be refused with the reason, or to succeed if that is empty. It returns the command's index.
func (f *fixture) propose(reason string, command proto.Message) uint64 {
	f.t.Helper()
	result, err := f.Log.Propose(f.t.Context(), state.Proposal{Actor: "test", Command: command})
	if reason == "" && err != nil || reason != "" && !fault.HasReason(err, reason) {
		f.t.Fatalf("%T: got %v, want %q", command, err, reason)
	}
	return result.Index
}

// call posts body, or gets the path if body is empty. The response must contain want.
func (f *fixture) call(as tls.Certificate, path, body, want string) string {
	f.t.Helper()
	client, url := f.Client(&as), f.Server.URL+"/v1/"+path
	send := func() (*http.Response, error) { return client.Get(url) }
	if body != "" {
		send = func() (*http.Response, error) { return client.Post(url, "application/json", strings.NewReader(body)) }
	}
	response, err := send()
	if err != nil {
		f.t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || !strings.Contains(string(text), want) {
		f.t.Fatalf("%s %s: got %s, %v; want %q", path, body, text, err, want)
	}
	return string(text)
}

func TestOwnersSeeAndDecideOnlyTheirRoles(t *testing.T) {
	f := newFixture(t)
	if items := f.call(f.dev, f.review+"/items", "", "shop"); strings.Contains(items, "legacy") {
		t.Errorf("a developer sees another's role: %s", items)
	}
	f.call(f.dev, f.review+":export", "", `"status":403`)
	f.call(f.dev, f.review+":decide", `{"role":"legacy","decision":"revoke"}`, "no-review-item")
	f.call(f.dev, f.review+":decide", `{"role":"self","decision":"keep"}`, "own-access")
	f.call(f.dev, f.review+":decide", `{"role":"shop","decision":"keep"}`, `"decider":"certificate:dev"`)
	f.call(f.Ada, f.review+":decide", `{"role":"legacy","decision":"revoke"}`, `"outcome":"manual"`)
	f.call(f.Ada, f.review+":export?format=json", "", `"undecided": 1`)
	f.Pass(2 * time.Hour)
	f.call(f.Ada, "tenants/default/diagnosis", "", "review-overdue")
}

func TestARevokedRoleStaysAwayUntilItIsDeclaredAgain(t *testing.T) {
	f := newFixture(t)
	declared := f.propose("", f.setShop(`{"role":"shop","login":true}`))
	f.call(f.dev, f.review+":decide?validateOnly=true", `{"role":"shop","decision":"revoke"}`, "")
	f.call(f.Ada, f.cluster+"/databaseRoles/shop", "", `"state":"pending"`)
	f.call(f.dev, f.review+":decide", `{"role":"shop","decision":"revoke"}`, `"outcome":"ending"`)
	revoked := f.Log.Store.Applied()
	f.call(f.dev, f.review+":decide", `{"role":"shop","decision":"keep"}`, "already-revoked")

	report := func(generation uint64, state string) {
		f.propose("", &clusterv1.ReportDatabaseRoles{Cluster: f.cluster,
			Reports: []*clusterv1.DatabaseRoleReport{{Role: "shop", Generation: generation, State: state, Status: []byte("{}")}}})
	}
	report(declared, database.Active) // a late report must not undo the revocation
	f.call(f.Ada, f.cluster+"/databaseRoles/shop", "", `"state":"ending"`)
	report(revoked, database.Ended)
	f.call(f.Ada, f.review+":export", "", ",ended\n")

	f.propose("role-revoked", f.setShop(`{"role":"shop"}`))
	f.propose("", f.setShop(""))
	f.propose("", f.setShop(`{"role":"shop"}`))
}

func TestAnInterruptedReviewCannotBeDecidedOrPassAsClosed(t *testing.T) {
	f := newFixture(t)
	name := f.cluster + "/accessReviews/half"
	f.propose("", &clusterv1.StartAccessReview{Name: name, Title: "half", Items: [][]byte{[]byte(`{"role":"shop","source":"file"}`)}})
	f.call(f.Ada, name+":decide", `{"role":"shop","decision":"keep"}`, "review-not-open")
	f.call(f.Ada, name+":close", "{}", "closed")
	f.call(f.Ada, name, "", "no-review")
	f.propose("review-exists", &clusterv1.StartAccessReview{Name: f.review, Title: "again"})
}

func TestTheOpenReviewsOfAllClustersAreListedWithinTheCallersReach(t *testing.T) {
	f := newFixture(t)
	const all = "tenants/default/clusters/-/accessReviews"
	neighbour, _, _ := f.Holder("olga", "operator", f.Cluster("staging"))
	f.call(f.dev, all, "", f.review)
	f.call(neighbour, all, "", `"items":[]`)
	f.call(neighbour, f.cluster+"/accessReviews", "", `"status":403`)
	f.call(f.Ada, f.review+":close", "{}", "closed")
	f.call(f.Ada, all, "", `"items":[]`)
}
