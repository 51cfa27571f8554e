//go:build components

package commands_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/access/idtoken/idtokentest"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

const datacenterManifest = `kind: CassandraDatacenter
metadata: {name: dc1, namespace: db}
spec:
  config: {cassandra-env-sh: {additional-jvm-opts: [-Dmine=1]}}
`

func joinPlainPods(u user) {
	plain := nodeconfig.Settings{Authenticator: nodeconfig.NoLogins, Access: nodeconfig.Access{Authorizer: nodeconfig.NoPermissions},
		Internode: nodeconfig.Internode{Mode: "none", ClientAuth: "false"}, Client: nodeconfig.Client{ClientAuth: "false"}}
	doors := &agentv1.DoorFacts{FollowsManifest: true, Listeners: &agentv1.ListenerFacts{}}
	for _, name := range protection.Conditional {
		doors.Doors = append(doors.Doors, &agentv1.Door{Name: name})
	}

	cluster := u.w.Cluster("prod")
	for _, name := range []string{"sts-0", "sts-1"} {
		agent := u.w.Join(cluster, name)
		agent.Instance.Migration = &agentv1.MigrationFacts{File: plain.Proto(), Running: plain.Proto(), StoreFolder: "/tls", Doors: doors}
		agent.Instance.Running, agent.Instance.Clients = true, &agentv1.ClientFacts{Time: timestamppb.New(u.w.Log.Clock.Now())}
		agent.Report()
	}
}

func writeManifest(t *testing.T, text string) string {
	file := filepath.Join(t.TempDir(), "dc1.yaml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestSecuringPodsWritesAPatchForEachPassFromTheManifest(t *testing.T) {
	t.Parallel()
	u, dir, bare := newUser(t), t.TempDir(), writeManifest(t, datacenterManifest)
	joinPlainPods(u)
	secure := "cluster secure prod --dry-run --out-dir " + dir + " --manifest "

	u.prints(2, "cluster secure prod --dry-run --manifest "+bare)
	u.prints(2, secure+bare)

	withAgent := u.prints(0, "cluster add-agent prod --image agent:1 --manifest "+bare, "kind: ConfigMap", "pin: sha256:")
	u.prints(2, secure+writeManifest(t, strings.Replace(withAgent, "name: dc1", "name: dc2", 1)))
	u.prints(0, secure+writeManifest(t, withAgent), "you apply pass-1.yaml")
	u.prints(0, "protection export prod --out-dir "+dir+" --manifest "+writeManifest(t, withAgent))

	for name, wants := range map[string][]string{
		"pass-1.yaml":              {"internode_encryption: none", "optional: true", "/tls/csm-peers.node-keystore.p12", "authenticator: AllowAll"},
		"pass-2.yaml":              {"internode_encryption: all", "optional: true"},
		"pass-3.yaml":              {"authenticator: PasswordAuthenticator", "-Dmine=1", "X25519MLKEM768", "roll_cycle: DAILY", "audit_logs_dir"},
		"undo-3.yaml":              {"internode_encryption: all", "authenticator: AllowAll", "- -Dmine=1\n"},
		"undo-1.yaml":              {"internode_encryption: none", "enabled: false"},
		"secured.yaml":             {"authorizer: CassandraAuthorizer", "-Dcsm.jmx=on", "/tls/csm-peers."},
		"manifest.yaml":            {"kind: ConfigMap", "name: csm-agent", "X25519MLKEM768"},
		"management-api.yaml":      {"serverSecretName: management-api"},
		"undo-management-api.yaml": {"manual: null", "insecure: {}"},
		"management-api.sh":        {"kubectl -n db patch cassandradatacenter dc1"},
	} {
		got, _ := os.ReadFile(filepath.Join(dir, name)) // a missing file has nothing
		for _, want := range wants {
			if !strings.Contains(string(got), want) {
				t.Errorf("%s: got\n%s\nwant %q in it", name, got, want)
			}
		}
		if isEarly := strings.HasPrefix(name, "undo") || name == "pass-2.yaml"; isEarly && strings.Contains(string(got), "MLKEM") {
			t.Errorf("%s: got\n%s\nwant no hybrid group", name, got)
		}
	}
}

func TestANewRingsManifestHasEveryProtection(t *testing.T) {
	t.Parallel()
	u, file := newUser(t), writeManifest(t, datacenterManifest)

	u.prints(0, "cluster add-agent prod --image agent:1 --new --manifest "+file, "csm-peers.", "X25519MLKEM768", "managementApiAuth")
	u.omits("cluster add-agent prod --image agent:1 --manifest "+file, "encryption_options")
}

func TestEachCommandWithAManifestNamesItsClients(t *testing.T) {
	t.Parallel()
	const withMedusa = "{kind: K8ssandraCluster, metadata: {name: prod}, spec: {medusa: {}, cassandra: {datacenters: [{metadata: {name: dc1}}]}}}"
	const warning = "warning: Medusa's backups will fail"
	u, file := newUser(t), writeManifest(t, withMedusa)
	joinPlainPods(u)

	u.prints(0, "cluster add-agent prod --image agent:1 --new --manifest "+file, warning)

	withAgent := writeManifest(t, u.prints(0, "cluster add-agent prod --image agent:1 --manifest "+file))
	for _, command := range []string{"cluster secure prod --dry-run", "migration plan -c prod", "protection export prod"} {
		u.prints(0, command+" --out-dir "+t.TempDir()+" --manifest "+withAgent, warning)
	}
}

func TestAddAgentWarnsOfPodsThatCannotJoin(t *testing.T) {
	t.Parallel()
	u, issuer := newUser(t), idtokentest.New(t)
	const add, noRule = "cluster add-agent prod --image agent:1 --manifest ", "prod has no pod rule for the service account "
	u.prints(0, add+writeManifest(t, datacenterManifest), noRule+`"db/cassandra"`)

	u.w.Cluster("prod")
	u.prints(0, "cluster pod-rule set dc1 -c prod --namespace db --service-account cassandra --network 10.244.0.0/16 --issuer "+issuer.URL+
		" --issuer-ca "+u.file("ca.pem", issuer.CA))
	if got := u.run(u.words(add + writeManifest(t, datacenterManifest))...).err; got != "" {
		t.Errorf("with a rule: got %q, want no warning", got)
	}

	u.prints(0, add+writeManifest(t, datacenterManifest+"  serviceAccountName: mine"), noRule+`"db/mine"`)
	u.prints(0, add+writeManifest(t, "{kind: K8ssandraCluster, metadata: {name: a}, spec: {cassandra: {datacenters: [{k8sContext: west}]}}}"),
		`run in the context "west"`)
}
