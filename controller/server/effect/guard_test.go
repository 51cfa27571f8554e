package effect_test

import (
	"context"
	"crypto/sha256"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	tenant  = "tenants/default"
	cluster = tenant + "/clusters/prod"
	root    = tenant + "/authorities/internal/issuers/root"
	orders  = tenant + "/bundles/orders"
)

// guarded returns an example of each guarded command, by the action whose rule holds it. ca is the SHA-256 of the root.
func guarded(ca []byte) map[string][]proto.Message {
	revocations := []proto.Message{&clusterv1.RevokeCertificate{Name: ledger.Name("default", ca)},
		&clusterv1.RevokeCertificates{Tenant: "default", Sha256: [][]byte{ca}}}
	anchor, token := &clusterv1.AddExternalAnchor{Cluster: cluster}, &clusterv1.CreateNodeToken{Cluster: cluster}
	gateway := &clusterv1.CreateGateway{Name: cluster + "/gateways/main", Host: "other.example"}
	return map[string][]proto.Message{
		plan.Issue:  {&clusterv1.RecordCertificate{Tenant: "default"}, gateway, &clusterv1.UpdateGateway{Gateway: gateway}},
		plan.SignCA: {&clusterv1.CertifyCA{Issuer: root}},
		plan.AddNode: {anchor, token, &clusterv1.ReplaceNode{Token: token}, &clusterv1.SetNodeNames{Node: cluster + "/nodes/n1"},
			&clusterv1.DecideJoinRequest{Name: tenant + "/requests/r", Approve: true}, &clusterv1.SetPodRule{Name: cluster + "/podRules/r"},
			&clusterv1.SetPushTarget{Name: cluster + "/pushTargets/n1"}, &clusterv1.CreateNetworkToken{Token: token}},
		plan.ImportCA: {anchor, &clusterv1.SetSigner{Authority: tenant + "/authorities/x"},
			&clusterv1.CreateAuthority{Name: tenant + "/authorities/x", Root: &clusterv1.IssuerRecord{Key: "external/x"}}},
		plan.RetireRoot: append(revocations, &clusterv1.SetIssuerState{Issuer: root},
			&clusterv1.StartRotation{Cluster: cluster, Emergency: true},
			&clusterv1.RetireRotation{Name: tenant + "/trustDomains/prod/rotations/r"}),
		plan.Revoke: append(revocations, &clusterv1.RevokeBundle{Name: orders}, &clusterv1.RevokeSerials{Tenant: "default"},
			&clusterv1.DeleteApplication{Name: tenant + "/applications/orders"}),
		plan.ExportKey: {&clusterv1.TakeKey{Tenant: "default"}, &clusterv1.LinkBundleVersion{Name: orders, Number: 1},
			&clusterv1.DownloadBundleVersion{Name: orders, Number: 1}},
		plan.GrantRole: {&clusterv1.GrantRole{Scope: cluster}, &clusterv1.SetRole{Name: tenant + "/roles/r", Revision: 1},
			&clusterv1.SetTrustRule{Role: "operator", Scope: tenant}, &clusterv1.SetTrustRule{Name: tenant + "/trustRules/r", Revision: 1}},
		plan.ReachData: {&clusterv1.BeginBundleVersion{Name: orders}, &clusterv1.UpdateDatabaseRole{Name: cluster + "/databaseRoles/r"},
			&clusterv1.ExtendBundleVersion{Name: orders, Number: 1},
			&clusterv1.StartMigration{Spec: &clusterv1.MigrationSpec{Cluster: cluster, Goal: "secure"}},
			&clusterv1.TakeOverMigration{Migration: cluster + "/migrations/secure-1"},
			&clusterv1.SetDatabaseRoles{Cluster: cluster, Changes: []*clusterv1.DatabaseRoleChange{{Source: "api", Spec: []byte("{}")}}}},
	}
}

func TestEveryCommandIsGuardedOrListedAsHarmless(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("testdata/unguarded.txt")
	if err != nil {
		t.Fatal(err)
	}
	known := strings.Fields(string(text))
	for _, c := range slices.Concat(slices.Collect(maps.Values(guarded(nil)))...) {
		known = append(known, string(proto.MessageName(c).Name()))
	}
	store := statetest.New(t, server.Modules()...).Store
	protoregistry.GlobalTypes.RangeMessages(func(m protoreflect.MessageType) bool {
		e, err := state.NewEnvelope(state.Proposal{Actor: "test", Command: m.New().Interface()}, time.Now())
		name := string(m.Descriptor().Name())
		if err == nil && !fault.HasReason(store.Check(e), "newer-command") && !slices.Contains(known, name) {
			t.Errorf("command %s is new: give it a case in effectsOf, or a line in testdata/unguarded.txt if it has no such effect", name)
		}
		return true
	})
}

// The commands go straight to the log, as from a route or a job that checks nothing.
func TestACallerThatForgetsItsChecksIsRefused(t *testing.T) {
	t.Parallel()
	w, ctx := resttest.New(t, nil), t.Context()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	propose := func(ctx context.Context, c proto.Message) error {
		_, err := w.Env.Log.Propose(ctx, state.Proposal{Actor: "test", Command: c})
		return err
	}
	w.Cluster("prod")
	must(propose(ctx, &clusterv1.CreateGateway{Name: cluster + "/gateways/main", Host: "cql.example", MetadataPort: 1, CqlPort: 2}))
	must(propose(ctx, &clusterv1.BeginBundleVersion{Name: orders, Role: "orders", Spec: &clusterv1.BundleSpec{Cluster: cluster}}))
	issuer, err := w.Authorities.Issuer(ctx, root)
	must(err)
	sum := sha256.Sum256(issuer.Certificate.Raw)
	api := &rest.API{}
	api.Authorizer = access.NewAuthorizer(w.Log.Store, w.Log.Clock, w.Permissions())
	withoutRole := api.OnBehalfOf(ctx, &rest.Principal{Actor: "user:eve", Subject: "user:eve"}, "", "")
	approvals := approval.New(w.Log.Store, w.Log, w.Log.Clock)

	for action, commands := range guarded(sum[:]) {
		rules := approval.Rules{Actions: []string{action}}
		if action == plan.Issue {
			rules = approval.Rules{Templates: []string{approval.AllTemplates}}
		}
		must(approvals.SetRules(ctx, "default", rules, "approved", "test"))
		for _, c := range commands {
			if err := propose(ctx, c); !fault.HasReason(err, "approval-needed") {
				t.Errorf("%T without an approval for %s: %v", c, action, err)
			}
			if err := propose(withoutRole, c); !fault.HasReason(err, "not-allowed") {
				t.Errorf("%T without a permission: %v", c, err)
			}
		}
	}
}
