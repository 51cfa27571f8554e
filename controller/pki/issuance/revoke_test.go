package issuance_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

func TestACompromisedKeyGetsNoCertificateByAnyDoor(t *testing.T) {
	w := newWorld(t, algorithm.P384, issuance.Options{})
	r := w.nodeRequest(t, "a")
	out, err := w.issuance.Issue(ctx, r)
	must(t, err)
	_, err = w.issuance.Revoke(ctx, out.Name, ledger.KeyCompromise, actor)
	must(t, err)

	r.RequestID = "renewal"
	_, err = w.issuance.Issue(ctx, r)
	wantReason(t, err, "key-compromised")
	_, err = w.issuance.Validate(ctx, r)
	wantReason(t, err, "key-compromised")
	r.Template, r.Node, r.Store, r.RequestID = "application", "", "", ""
	_, err = w.issuance.Issue(ctx, r)
	wantReason(t, err, "key-compromised")
	if fault.From(err).Remedy == "" {
		t.Error("the refusal does not say what to do")
	}
	_, err = w.issuance.Issue(ctx, w.nodeRequest(t, "another key"))
	must(t, err)
}
