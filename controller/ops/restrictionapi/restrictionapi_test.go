package restrictionapi_test

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

type fields = map[string]any

const (
	tenant  = "tenants/default"
	cluster = tenant + "/clusters/prod"
	node    = cluster + "/nodes/n1"
	above   = "restricted-from-above"
)

var why = fields{"reason": "incident"}

type fixture struct {
	*testing.T
	*resttest.World
	agent *resttest.Agent
	// All but systemOperator have their role on the tenant.
	admin, officer, operator, systemOperator tls.Certificate
}

func newFixture(t *testing.T) *fixture {
	t.Parallel()
	f := &fixture{T: t, World: resttest.New(t, nil)}
	f.agent = f.Join(f.Cluster("prod"), "n1")
	f.admin, _, _ = f.Holder("tina", "administrator", tenant)
	f.officer, _, _ = f.Holder("sam", "security-officer", tenant)
	f.operator, _, _ = f.Holder("otto", "operator", tenant)
	f.systemOperator, _, _ = f.Holder("sven", "operator", "system")
	return f
}

// post expects a refusal with a reason, or success for "".
func (f *fixture) post(as tls.Certificate, path string, body fields, reason string) (answer fields) {
	f.Helper()
	payload, _ := json.Marshal(body)
	r, err := f.Client(&as).Post(f.Server.URL+"/v1/"+path, "application/json", bytes.NewReader(payload))
	if err != nil {
		f.Fatal(err)
	}
	defer r.Body.Close()
	_ = json.NewDecoder(r.Body).Decode(&answer) // some answers are empty
	if refused := r.StatusCode >= 300; refused != (reason != "") || refused && answer["reason"] != reason {
		f.Errorf("%s: %d %v, want %q", path, r.StatusCode, answer, reason)
	}
	return answer
}

func TestAFreezeIsLiftedOnlyFromItsLevelOrAbove(t *testing.T) {
	f := newFixture(t)
	short := fields{"reason": "release", "until": f.World.Log.Clock.Now().Add(time.Minute)}
	for _, scope := range []string{tenant, cluster, node} {
		for _, c := range [][3]tls.Certificate{
			{f.officer, f.operator, f.admin}, {f.officer, f.systemOperator, f.officer},
			{f.Ada, f.admin, f.Ada}, {f.systemOperator, f.admin, f.Ada},
		} {
			placer, below, lifter := c[0], c[1], c[2]
			f.post(placer, scope+":freeze", why, "")
			f.post(below, scope+":unfreeze", why, above)
			f.post(below, scope+":freeze", short, above)
			f.post(lifter, scope+":unfreeze", why, "")
		}
	}
	f.post(f.Ada, "system:freeze", short, "")
	f.post(f.systemOperator, "system:unfreeze", why, above)
	f.Pass(time.Minute)
	f.post(f.systemOperator, "system:freeze", why, "")
	f.post(f.systemOperator, "system:unfreeze", why, "")
}

func TestARestrictionOutlastsItsSubjectAndItsMakersRole(t *testing.T) {
	f := newFixture(t)
	f.post(f.officer, node+":freeze", why, "")
	f.World.Log.Must(t, &clusterv1.RevokeRole{Subject: "certificate:sam", Role: "security-officer", Scope: tenant})
	for _, path := range []string{node + ":unfreeze", node + ":remove", node + ":forget", cluster + ":release", cluster + ":forget"} {
		f.post(f.operator, path, why, above)
	}
	f.World.Log.Expect(t, above, &clusterv1.SetFreeze{Scope: node})
	f.post(f.operator, node+":suspend", why, "")
	f.post(f.Ada, node+":freeze", why, "")
	f.post(f.admin, tenant+":shred", why, above)
}

func TestASuspendedNodeReturnsByNoRouteFromBelow(t *testing.T) {
	f := newFixture(t)
	rejoin := fields{"node": "n1", "rejoin": true}
	join := func(token fields) error {
		secret, _ := token["token"].(string)
		_, err := f.Joining.Join(t.Context(), joining.JoinSpec{Token: secret, Key: certificate.Fingerprint([]byte(secret)),
			Cluster: cluster, Peer: "10.0.0.1", Agent: f.agent.Agent, Instance: f.agent.Instance})
		return err
	}
	earlier := f.post(f.operator, cluster+"/joinTokens", rejoin, "")
	for _, as := range []tls.Certificate{f.operator, f.officer, f.operator} {
		f.post(as, node+":suspend", why, "")
	}
	for verb, body := range map[string]fields{"resume": why, "remove": why, "replace": why, "rejoin": {}} {
		f.post(f.operator, node+":"+verb, body, above)
	}
	f.post(f.operator, cluster+"/joinTokens", rejoin, above)
	if err := join(earlier); !fault.HasReason(err, "token-revoked") {
		t.Errorf("a token from before the suspension: %v", err)
	}
	if err := join(f.post(f.admin, cluster+"/joinTokens", rejoin, "")); err != nil {
		t.Fatal(err)
	}
	f.post(f.operator, node+":suspend", why, "")
	f.post(f.operator, node+":resume", why, "")
}

func TestATenantNeitherReleasesTheSystemsHoldNorShredsWhileSuspended(t *testing.T) {
	f, holds := newFixture(t), tenant+"/legalHolds"
	f.post(f.Ada, holds, fields{"id": "court", "reason": "notice"}, "")
	f.post(f.admin, holds, fields{"id": "own", "reason": "notice"}, "")
	f.post(f.admin, holds+"/court:release", why, above)
	f.post(f.Ada, tenant+":suspend", why, "")
	f.post(f.admin, holds+"/own:release", why, "tenant-suspended")
	f.post(f.admin, tenant+":shred", why, "tenant-suspended")
	f.post(f.admin, tenant+":resume", why, "not-allowed")
	f.post(f.Ada, holds+"/court:release", why, "")
	f.post(f.Ada, tenant+":resume", why, "")
	f.post(f.officer, holds+"/own:release", why, "")
}

func TestAStoredFreezeWithoutALevelHasThatOfItsActor(t *testing.T) {
	f := newFixture(t)
	f.post(f.Ada, cluster+":freeze", why, "")
	f.Tamper(`DELETE FROM restriction_levels`)

	n, err := f.Fleet.GetNode(t.Context(), node)
	if err != nil {
		t.Fatal(err)
	}
	_, _, err = f.Fleet.Claim(t.Context(), f.agent.UID, &agentv1.ClaimMoveRequest{Node: node, Incarnation: f.agent.Incarnation,
		Store: "node", Generation: n.Stores[0].Generation, Kind: agentv1.MoveKind_MOVE_KIND_FIRST, RequestId: "first"})
	if !fault.HasReason(err, "frozen") {
		t.Errorf("a claim under the freeze: got %v, want the reason frozen", err)
	}
	f.post(f.admin, cluster+":unfreeze", why, above)

	f.post(f.Ada, cluster+":unfreeze", why, "")
	f.agent.Install()
}

func TestASecurityOfficerDisablesAUser(t *testing.T) {
	f := newFixture(t)
	officer, _, _ := f.Holder("sofia", "security-officer", "system")
	f.post(f.Ada, "system/users", fields{"username": "eve"}, "")
	f.post(f.officer, "system/users/eve:disable", nil, "not-allowed")
	f.post(officer, "system/users/eve:disable", nil, "")
	f.post(officer, "system/users/eve:enable", nil, "not-allowed")
}
