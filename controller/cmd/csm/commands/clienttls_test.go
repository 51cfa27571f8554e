//go:build components

package commands_test

import (
	"os"
	"strings"
	"testing"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// newNodeWithoutClientCertificates returns the user of a cluster dev, whose clients need only TLS and a password.
func newNodeWithoutClientCertificates(t *testing.T) user {
	u, agent := newStockNode(t, true)

	settings := &agentv1.TLSSettings{Internode: "all", InternodeClientAuth: "true", ClientEnabled: true, ClientAuth: "false",
		Authenticator: "PasswordAuthenticator", Authorizer: "CassandraAuthorizer"}
	agent.Instance.Findings, agent.Instance.Migration = nil, &agentv1.MigrationFacts{File: settings, Running: settings}
	agent.Report()
	return u
}

func TestTheShellIssuesNoCertificateThatTheClusterDoesNotRequire(t *testing.T) {
	t.Parallel()
	u := newNodeWithoutClientCertificates(t)
	u.file("saved.json", `{"superuser": {"role": "admin", "password": "first"}}`)
	u.must(os.Chmod(u.file("cqlsh", "#!/bin/sh\ncd \"${2%/*}\" && cat cqlshrc credentials ca.crt\n"), 0o700))

	out := u.prints(0, "db shell -c dev --cqlsh ~/cqlsh --passwords ~/saved.json", "password = first", "BEGIN CERTIFICATE")
	if strings.Contains(out, "userkey") {
		t.Errorf("got %s, want a cqlshrc without a key", out)
	}
	u.omits("certificate list -o wide", "CN=cqlsh")
}

func TestANewDatacenterRequiresNoMoreOfClientsThanItsCluster(t *testing.T) {
	t.Parallel()
	u, file := newNodeWithoutClientCertificates(t), writeManifest(t, datacenterManifest)

	for cluster, want := range map[string]int{"dev": 1, "other": 2} {
		out := u.prints(0, "cluster add-agent "+cluster+" --image agent:1 --new --manifest "+file)
		if got := strings.Count(out, "require_client_auth: true"); got != want {
			t.Errorf("ports of %s that require a certificate: got %d, want %d", cluster, got, want)
		}
	}
}

func TestSkippingAStageThatTheClusterHasUndoesNothing(t *testing.T) {
	t.Parallel()
	u, agent := newStockNode(t, true)
	const skip, warning = "cluster secure dev --dry-run --skip client-certificates", "keeps the stage client-certificates"
	u.omits(skip, warning)

	settings := &agentv1.TLSSettings{Internode: "all", InternodeClientAuth: "true", ClientEnabled: true, ClientAuth: "true",
		Authorizer: "AllowAllAuthorizer"}
	agent.Instance.Findings, agent.Instance.Migration = nil, &agentv1.MigrationFacts{File: settings, Running: settings}
	agent.Report()
	u.prints(0, skip, warning)
}
