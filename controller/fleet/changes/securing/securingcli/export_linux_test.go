//go:build components

package securingcli

import (
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"syscall"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// storeFolder is reported by a node, and holds a template of each tool.
const storeFolder = `/srv/a "b" {{ 6 * 7 }} %{environment}`

// ownSettings are what the operator's tool writes into cassandra.yaml before the migration.
const ownSettings = `{cluster_name: shop, authenticator: PasswordAuthenticator,
  server_encryption_options: {internode_encryption: none, protocol: TLS}, client_encryption_options: {enabled: false}}`

const merged = `
cluster_name: shop
authenticator:
  class_name: org.apache.cassandra.auth.MutualTlsWithPasswordFallbackAuthenticator
  parameters: {validator_class_name: org.apache.cassandra.auth.SpiffeCertificateValidator}
client_encryption_options:
  enabled: true
  <<: &both
    optional: false
    require_client_auth: true
    store_type: PKCS12
    keystore: '` + storeFolder + `/node-keystore.p12'
    truststore: '` + storeFolder + `/node-truststore.p12'
    keystore_password: "012345"
    truststore_password: "012345"
server_encryption_options: {internode_encryption: all, protocol: TLS, <<: *both}
`

// tools merge the last pass into ownSettings as the guide says, and write cassandra.yaml.
var tools = map[string]struct {
	command string
	files   map[string]string
}{
	"ansible": {"ansible-playbook -i n1, -c local -e ansible_remote_tmp=$PWD/tmp play.yaml", map[string]string{"play.yaml": `
- hosts: all
  gather_facts: false
  vars: {csm_store_password: "012345", settings: ` + ownSettings + `}
  vars_files: ["pass-4/{{ inventory_hostname }}.yaml"]
  tasks:
    - copy: {dest: ./cassandra.yaml, content: "{{ settings | combine(csm_cassandra_yaml, recursive=true) | to_json }}"}
`}},
	"puppet": {"puppet apply --certname n1 --facts_terminus memory --hiera_config $PWD/hiera.yaml --confdir $PWD --vardir $PWD/var " +
		"--ssldir $PWD/ssl --publicdir $PWD/public --logdir $PWD/log --rundir $PWD/run site.pp", map[string]string{
		"hiera.yaml":  `{version: 5, hierarchy: [{name: all, datadir: ., paths: [pass-4/n1.yaml, common.yaml]}]}`,
		"common.yaml": `{"csm::store_password": "012345", "csm::cassandra_yaml": ` + ownSettings + `}`,
		"site.pp": `$cassandra = lookup('csm::cassandra_yaml', Hash, 'deep')
file { "${settings::confdir}/cassandra.yaml": content => inline_template('<%= @cassandra.to_yaml %>') }`}},
}

func TestAnsibleAndPuppetApplyTheExport(t *testing.T) {
	tier.Full(t)
	for name, tool := range tools {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if err := export(planFromPlaintext(), dir, formats[name]); err != nil {
				t.Fatal(err)
			}
			for file, text := range tool.files {
				if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			c := exec.CommandContext(t.Context(), "sh", "-c", tool.command)
			c.Dir, c.Env = dir, []string{"HOME=" + dir, "PATH=/usr/bin:/bin", "LC_ALL=C.UTF-8"}
			c.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET} // neither tool may reach a network
			out, err := c.CombinedOutput()
			written, unread := os.ReadFile(filepath.Join(dir, "cassandra.yaml"))
			if err != nil || unread != nil {
				t.Fatalf("%v, %v\n%s", err, unread, out)
			}
			if !reflect.DeepEqual(parse(t, written), parse(t, []byte(merged))) {
				t.Errorf("cassandra.yaml is\n%s\nnot%s", written, merged)
			}
		})
	}
}

func planFromPlaintext() (p api.MigrationPlan) {
	origin := nodeconfig.Settings{Authenticator: nodeconfig.Passwords, Client: nodeconfig.Client{ClientAuth: "false"},
		Internode: nodeconfig.Internode{Mode: "none", ClientAuth: "false"}}
	for pass := nodeconfig.Accept; pass <= nodeconfig.Logins; pass++ {
		n := api.PlannedNode{Node: "nodes/n1"}
		for _, c := range nodeconfig.Changes(origin.After(pass-1, false), origin.After(pass, false),
			nodeconfig.Paths{StoreFolder: storeFolder}) {
			n.Changes = append(n.Changes, api.KeyChange{Section: c.Section, Key: c.Key, From: c.From, To: c.To, Password: c.Password})
		}
		p.Passes = append(p.Passes, api.PlannedPass{Number: pass, Nodes: []api.PlannedNode{n}})
	}
	return p
}

func parse(t *testing.T, text []byte) (settings map[string]any) {
	t.Helper()
	if err := yaml.Unmarshal(text, &settings); err != nil {
		t.Fatal(err)
	}
	return settings
}
