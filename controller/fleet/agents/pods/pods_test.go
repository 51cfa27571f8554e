package pods_test

import (
	"crypto/sha256"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/idtoken"
	"github.com/cassandra-security-manager/csm/controller/access/idtoken/idtokentest"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/pods"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	prod = "tenants/default/clusters/prod"
	node = prod + "/nodes/sts-0"
)

type fixture struct {
	*resttest.World
	pods.Pods
	t      *testing.T
	issuer *idtokentest.Issuer
	rule   pods.RuleSpec
}

func newFixture(t *testing.T) fixture {
	w, issuer := resttest.New(t, nil), idtokentest.New(t)
	issuer.Now = w.Log.Clock.Now
	f := fixture{w, pods.Pods{Store: w.Log.Store, Log: w.Log, Clock: w.Log.Clock, Issuers: &idtoken.Cache{}}, t, issuer,
		pods.RuleSpec{Issuer: issuer.URL,
			Keys: issuer.JWKS, Namespace: "db", ServiceAccount: "cassandra", Domain: "pods.db.svc", Networks: []string{"10.244.0.0/16"}}}
	f.want(f.SetRule(t.Context(), w.Cluster("prod"), "dc1", f.rule, "ann"), "")
	return f
}

// want requires an error with the reason, or none if the reason is empty.
func (f fixture) want(err error, reason string) {
	f.t.Helper()
	if reason == "" && err != nil || reason != "" && !fault.HasReason(err, reason) {
		f.t.Fatalf("got %v, want the reason %q", err, reason)
	}
}

func (f fixture) claims(pod, uid string) map[string]any {
	return map[string]any{"aud": pods.Audience, "sub": "system:serviceaccount:db:cassandra", "iat": f.issuer.Now().Unix(),
		"kubernetes.io": map[string]any{"pod": map[string]any{"name": pod, "uid": uid}}}
}

func (f fixture) token(uid string) string { return f.issuer.Token(f.t, f.claims("sts-0", uid)) }

func (f fixture) join(token, key, address string, dns ...string) error {
	_, err := f.Pods.Join(f.t.Context(), joining.JoinSpec{Token: token, Key: sha256.Sum256([]byte(key)), Cluster: "prod",
		Agent: &agentv1.AgentFacts{}, Instance: &agentv1.InstanceFacts{}}, nodenames.Names{IPs: []string{address}, DNS: dns})
	return err
}

func TestEachPodIsOneIncarnationWithItsOwnAddress(t *testing.T) {
	f := newFixture(t)
	first := f.token("first")
	f.want(f.join(first, "a", "10.244.0.1"), "")
	f.want(f.join(first, "a", "10.244.0.1"), "")
	f.want(f.join(first, "copy", "10.244.0.9"), "pod-joined")
	f.Pass(time.Second)
	f.want(f.join(f.token("second"), "a", "10.244.0.2"), "key-reused")
	f.want(f.join(f.token("second"), "b", "10.244.0.2"), "")
	f.want(f.join(first, "late", "10.244.0.1"), "pod-replaced")

	n, err := f.Fleet.GetNode(t.Context(), node)
	f.want(err, "")
	if n.Incarnation != 2 || !slices.Equal(n.Names.All(), []string{"sts-0.pods.db.svc", "10.244.0.2"}) {
		t.Errorf("incarnation %d has the names %v", n.Incarnation, n.Names)
	}
}

func TestATokenOrNameOutsideTheRuleIsRefused(t *testing.T) {
	f := newFixture(t)
	for _, c := range []struct {
		claim  string
		value  any
		reason string
	}{
		{"sub", "system:serviceaccount:shop:cassandra", "pod-token-unknown"},
		{"sub", "system:serviceaccount:db:default", "pod-token-unknown"},
		{"iss", "https://other.example", "pod-token-unknown"},
		{"aud", "vault", "pod-token-invalid"},
		{"exp", f.issuer.Now().Add(-time.Hour).Unix(), "pod-token-invalid"},
		{"kubernetes.io", map[string]any{"namespace": "db"}, "pod-token-invalid"},
	} {
		claims := f.claims("sts-0", "first")
		claims[c.claim] = c.value
		f.want(f.join(f.issuer.Token(t, claims), "a", "10.244.0.1"), c.reason)
	}
	f.want(f.join(f.token("first"), "a", "10.1.0.1"), "pod-name-uncovered")
	f.want(f.join(f.token("first"), "a", "10.244.0.1", "sts-1.pods.db.svc"), "pod-name-uncovered")
	f.issuer.Rotate(t)
	f.want(f.join(f.token("first"), "a", "10.244.0.1"), "pod-token-unknown")
}

func TestANewPodEndsNoSuspensionAndReplacesNoHost(t *testing.T) {
	f := newFixture(t)
	f.want(f.join(f.token("first"), "a", "10.244.0.1"), "")
	f.want(f.Fleet.Suspend(t.Context(), node, "test", "ann"), "")
	f.want(f.join(f.token("second"), "b", "10.244.0.1"), "agent-suspended")
	f.want(f.Fleet.Revoke(t.Context(), node, "test", "ann"), "")
	f.want(f.join(f.token("first"), "a", "10.244.0.1"), "agent-revoked")
	f.want(f.join(f.token("second"), "b", "10.244.0.1"), "")

	f.World.Join(prod, "host")
	f.want(f.join(f.issuer.Token(t, f.claims("host", "third")), "c", "10.244.0.3"), "node-joined")
}

func TestAClusterThatIsCreatedAgainHasNoRules(t *testing.T) {
	f := newFixture(t)
	f.want(f.Fleet.Forget(t.Context(), prod, "test", "ann"), "")
	f.Cluster("prod")
	f.want(f.join(f.token("first"), "a", "10.244.0.1"), "pod-token-unknown")
}

func TestABadRuleIsRefused(t *testing.T) {
	f := newFixture(t)
	for name, change := range map[string]func(*pods.RuleSpec){
		"no source of keys":   func(r *pods.RuleSpec) { r.Keys, r.Issuer = "", "kubernetes/serviceaccount" },
		"a pattern as prefix": func(r *pods.RuleSpec) { r.PodPrefix = "prod-*" },
		"a wildcard Service":  func(r *pods.RuleSpec) { r.Services = []string{"*.db.svc"} },
		"a secret key":        func(r *pods.RuleSpec) { r.Keys = `{"keys":[{"kty":"oct","k":"c2VjcmV0"}]}` },
		"a qualified account": func(r *pods.RuleSpec) { r.ServiceAccount = "db:cassandra" },
		"a wildcard":          func(r *pods.RuleSpec) { r.Domain = "*.svc" },
		"an address":          func(r *pods.RuleSpec) { r.Networks = []string{"10.244.0.1"} },
	} {
		rule := f.rule
		change(&rule)
		if err := f.SetRule(t.Context(), prod, "dc2", rule, "ann"); !fault.Is(err, fault.Invalid) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func (f fixture) wantNames(node, want string) {
	f.t.Helper()
	n, err := f.Fleet.GetNode(f.t.Context(), node)
	if got := strings.Join(n.Names.All(), " "); err != nil || got != want {
		f.t.Fatalf("got the names %q, want %q (%v)", got, want, err)
	}
}

func TestNamesFollowTheRuleAndThoseOfUsersStay(t *testing.T) {
	f := newFixture(t)
	f.want(f.join(f.token("first"), "a", "10.244.0.1"), "")
	own := nodenames.Names{DNS: []string{"own.example", "sts-0.pods.db.svc"}, IPs: []string{"10.244.0.1", "192.0.2.1"}}
	f.want(f.Fleet.SetNames(t.Context(), node, own, "ann"), "")
	f.rule.Domain, f.rule.Services = "all.db.svc.k8s", []string{"cql"}
	f.want(f.SetRule(t.Context(), prod, "dc1", f.rule, "ann"), "")
	f.wantNames(node, "cql cql.db cql.db.svc cql.db.svc.k8s own.example sts-0.all.db.svc.k8s 10.244.0.1 192.0.2.1")

	f.rule.Domain, f.rule.Services = "", nil
	f.want(f.SetRule(t.Context(), prod, "dc1", f.rule, "ann"), "")
	f.want(f.join(f.token("second"), "b", "10.244.0.2"), "")
	f.wantNames(node, "own.example 10.244.0.2 192.0.2.1")

	f.want(f.Fleet.Revoke(t.Context(), node, "test", "ann"), "")
	f.want(f.join(f.token("third"), "c", "10.244.0.3"), "")
	f.wantNames(node, "10.244.0.3")
}

func TestDataCentresShareAServiceAccount(t *testing.T) {
	f := newFixture(t)
	f.want(f.join(f.token("first"), "a", "10.244.0.1"), "")
	f.rule.PodPrefix, f.rule.Domain = "sts-", "dc2.db.svc"
	f.want(f.SetRule(t.Context(), prod, "dc2", f.rule, "ann"), "")
	f.want(f.join(f.token("second"), "b", "10.244.0.2"), "")
	f.wantNames(node, "sts-0.dc2.db.svc 10.244.0.2")
	f.want(f.join(f.issuer.Token(t, f.claims("other-0", "third")), "c", "10.244.0.3"), "")
	f.wantNames(prod+"/nodes/other-0", "other-0.pods.db.svc 10.244.0.3")
}

func TestAnotherAccountReplacesANodeOnlyAfterItsRuleIsDeleted(t *testing.T) {
	f := newFixture(t)
	f.want(f.join(f.token("first"), "a", "10.244.0.1"), "")
	f.rule.ServiceAccount = "other"
	f.want(f.SetRule(t.Context(), prod, "renamed", f.rule, "ann"), "")
	claims := f.claims("sts-0", "second")
	claims["sub"] = "system:serviceaccount:db:other"
	f.want(f.join(f.issuer.Token(t, claims), "b", "10.244.0.2"), "node-joined")
	f.World.Log.Must(t, &clusterv1.DeletePodRule{Name: pods.Rules.Name(prod, "dc1")})
	f.want(f.join(f.issuer.Token(t, claims), "b", "10.244.0.2"), "")
}

func TestARuleWithoutKeysFollowsItsIssuer(t *testing.T) {
	f := newFixture(t)
	f.rule.Keys, f.rule.CA = "", f.issuer.CA
	f.want(f.SetRule(t.Context(), prod, "dc1", f.rule, "ann"), "")
	f.want(f.join(f.token("first"), "a", "10.244.0.1"), "")
	f.issuer.Rotate(t)
	for _, reason := range []string{"issuer-unreachable", ""} {
		f.issuer.Down.Store(reason != "")
		f.Pass(time.Minute)
		f.want(f.join(f.token("second"), "b", "10.244.0.2"), reason)
	}
}
