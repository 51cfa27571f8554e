package issuance_test

import (
	"context"
	"crypto/x509"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

const (
	trustDomain = "spiffe://0123456789abcdef.csm"
	nodeURI     = trustDomain + "/node/default/prod/n1"
)

func TestAnApplicationGetsNoReservedIdentity(t *testing.T) {
	w := newWorld(t, algorithm.P384, issuance.Options{})
	k := key(t, algorithm.P384)
	for _, uri := range []string{
		nodeURI, trustDomain + "/agent/u/1", trustDomain + "/controller/c1", trustDomain + "/admin/ada", trustDomain,
		trustDomain + "/application/other-tenant/shop", trustDomain + "/application/default/../../admin/ada",
		trustDomain + "/%61dmin/ada", trustDomain + "/Admin/ada", trustDomain + "/admin/ada?x",
		trustDomain + ":443/admin/ada", "spiffe://0123456789ABCDEF.CSM/admin/ada",
		"spiffe://u@0123456789abcdef.csm/admin/ada", "spiffe://another.csm/node/a/b/c", "spiffe://another.csm/application/default/a",
	} {
		uris := certificate.Names{URIs: []string{trustDomain + "/application/default/shop", uri}}
		for route, change := range map[string]func(*issuance.Request){
			"request":     func(r *issuance.Request) { r.CSR = csr(t, k, uris) },
			"flag":        func(r *issuance.Request) { r.CSR, r.Names = csr(t, k, certificate.Names{}), uris },
			"server":      func(r *issuance.Request) { r.CSR, r.Template = csr(t, k, uris), "server" },
			"common name": func(r *issuance.Request) { r.Subject = uri[:min(len(uri), 64)] },
		} {
			r := w.app(t, "", "app.example")
			change(&r)
			if _, err := w.issuance.Issue(context.Background(), r); !fault.HasReason(err, "reserved-identity") {
				t.Errorf("%s by %s: %v", uri, route, err)
			}
			if _, err := w.issuance.Validate(context.Background(), r); !fault.HasReason(err, "reserved-identity") {
				t.Errorf("dry run of %s by %s: %v", uri, route, err)
			}
		}
	}
	for _, uri := range []string{trustDomain + "/application/default/shop", "spiffe://corp.example/node/a/b/c", "https://a.csm/x"} {
		r := w.app(t, "")
		r.Names.URIs = []string{uri}
		_, err := w.issuance.Issue(context.Background(), r)
		must(t, err)
	}
}

func TestATemplateCannotSpellAReservedIdentity(t *testing.T) {
	w, _ := ruled(t)
	draft := issuance.Draft{Tenant: "default", Kind: rules.Templates, Name: "sly", Actor: actor,
		Text: "base: application\nsubject: {common_name: '" + trustDomain + "/admin/{tenant}'}\n"}
	_, err := w.issuance.SetRules(context.Background(), draft)
	must(t, err)
	_, err = w.issuance.Issue(context.Background(), w.app(t, "sly", "app.example"))
	wantReason(t, err, "reserved-identity")
}

func TestANodesHandMadeRequestGetsItsOwnIdentityAlone(t *testing.T) {
	w := newWorld(t, algorithm.P384, issuance.Options{})
	r := w.nodeRequest(t, "offline-1")
	r.FromCSR, r.Names = true, certificate.Names{}
	issued, err := w.issuance.Issue(context.Background(), r)
	must(t, err)
	leaf, err := x509.ParseCertificate(issued.Leaf())
	must(t, err)
	if got := certificate.OfCertificate(leaf).URIs; !slices.Equal(got, []string{nodeURI}) {
		t.Errorf("URIs %v", got)
	}
	r.CSR = csr(t, key(t, algorithm.P384), certificate.Names{DNS: []string{"n1.example"}, URIs: []string{nodeURI + "0"}})
	_, err = w.issuance.Issue(context.Background(), r)
	wantReason(t, err, "reserved-identity")
}

func TestAPolicyKeepsTheClustersCAForNodes(t *testing.T) {
	w, _ := ruled(t)
	_, err := w.issuance.SetRules(context.Background(), issuance.Draft{Tenant: "default", Kind: rules.Policies, Name: "nodes", Actor: actor,
		Text: `rules: [{name: nodes-only, when: 'authority == "internal"', require: 'node.name != ""', message: only to nodes}]`})
	must(t, err)
	if _, err := w.issuance.Issue(context.Background(), w.app(t, "", "app.example")); !fault.Is(err, fault.Refused) {
		t.Errorf("an application: %v", err)
	}
	_, err = w.issuance.Issue(context.Background(), w.nodeRequest(t, "1"))
	must(t, err)
}
