//go:build linux && components

package packages_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/signer/signertest"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	compiled "github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// localPlay runs some tasks of the role base on the control node itself. Its apt works only in the folder "host".
const localPlay = `- hosts: localhost
  connection: local
  gather_subset: [min]
  environment: {APT_CONFIG: "{{ playbook_dir }}/apt.conf"}
  vars: {ansible_python_interpreter: /usr/bin/python3, csm_controllers: [localhost]}
  tasks:
    - ansible.builtin.import_role: {name: csm.deploy.base, tasks_from: %s}
      vars: {csm_packages: [csm-agent], csm_secret_names: [recovery.key]}
`

const aptConfig = `Dir "%[1]s";
Dir::State::status "%[1]s/var/lib/dpkg/status";
DPkg::Options {"--root=%[1]s"; "--log=%[1]s/dpkg.log"; "--force-not-root";};
APT::Sandbox::User "root";
`

// publishScript adds an empty package of the version $1 to the repository.
const publishScript = `mkdir -p package/DEBIAN repository
printf 'Package: csm-agent\nVersion: %s\nArchitecture: all\nMaintainer: test\nDescription: test\n' "$1" >package/DEBIAN/control
dpkg-deb --build package repository
cd repository && dpkg-scanpackages --multiversion . >Packages
`

func newLocalControlNode(t *testing.T, tasks string) *controlNode {
	tier.Full(t) // needs Ansible

	c := newControlNode(t)
	c.write("inventory.yml", "all: {hosts: {localhost: {}}}\n")
	c.write("local.yml", fmt.Sprintf(localPlay, tasks))
	return c
}

func (c *controlNode) write(name, text string) {
	c.t.Helper()
	path := filepath.Join(c.dir, name)
	c.run("mkdir", "-p", filepath.Dir(path))
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		c.t.Fatal(err)
	}
}

func TestTheCollectionDeletesSecretsOnlyForAChosenFolder(t *testing.T) {
	c := newLocalControlNode(t, "collect")
	c.write("controller/recovery.key", "the share")
	variables := "csm_home=" + c.dir + "/controller"

	out := c.run("ansible-playbook", "local.yml", "-e", variables)
	c.run("cmp", "controller/recovery.key", "csm-secrets/recovery.key")
	if want := "recovery.key stay on localhost"; !strings.Contains(out, want) {
		t.Errorf("got no %q in:\n%s", want, out)
	}

	c.run("rm", "-r", "csm-secrets")
	c.run("ansible-playbook", "local.yml", "-e", variables+" csm_secrets_dir="+c.dir+"/csm-secrets")
	c.run("grep", "-x", "the share", "csm-secrets/recovery.key")
	c.run("test", "!", "-e", "controller/recovery.key")
}

func TestTheCollectionUpgradesFromARepository(t *testing.T) {
	c := newLocalControlNode(t, "package")
	c.write("apt.conf", fmt.Sprintf(aptConfig, c.dir+"/host"))
	c.write("host/etc/apt/sources.list", "deb [trusted=yes] copy:"+c.dir+"/repository ./\n")
	c.write("host/var/lib/dpkg/status", "")
	c.run("env", "-C", "host", "mkdir", "-p", "etc/apt/apt.conf.d", "etc/apt/preferences.d", "var/cache/apt/archives/partial",
		"var/lib/apt/lists/partial", "var/log/apt")

	for _, step := range []struct{ publish, version, want string }{
		{"1.0.0", "1.0.0", "1.0.0"},
		{"1.1.0", "", "1.0.0"},
		{"1.2.0", "1.1.0", "1.1.0"},
		{"1.3.0", "latest", "1.3.0"},
	} {
		c.run("sh", "-ec", publishScript, "sh", step.publish)

		c.run("ansible-playbook", "local.yml", "-e", "csm_version="+step.version)

		got := c.run("dpkg-query", "--admindir=host/var/lib/dpkg", "--show", "--showformat=${Version}", "csm-agent")
		if got != step.want {
			t.Errorf("csm_version %q: got the version %s, want %s", step.version, got, step.want)
		}
	}
}

func TestTheCollectionSetsASigner(t *testing.T) {
	c := newLocalControlNode(t, "signer")
	hosts, err := process.Claim(160, 1, 9640, 9641, 9642, 9643, 9644)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(hosts.Release)
	plane, err := controllers.Start(t.Context(), controllers.Options{Dir: t.TempDir(), Bin: compiled.Dir(t), Host: hosts.Host,
		Regions: []string{"eu"}, Root: "lab"})
	if plane != nil {
		t.Cleanup(plane.Stop)
	}
	if err != nil {
		t.Fatal(err)
	}

	csm := fmt.Sprintf("env CSM_CONFIG=%s/csm.yaml CSM_SERVER=%s CSM_CA_PIN=%s CSM_CERT=%s CSM_KEY=%[4]s %s/csm --output json", c.dir,
		plane.Controllers[0].IP, plane.API.Pin, plane.AdminFile, compiled.Dir(t))
	c.run("sh", "-c", csm+" cluster create prod --ca root")
	c.write("root.pem", string(certificate.EncodePEM(signertest.NewRoot(t, "Company", time.Now()).Certificate)))
	variables := fmt.Sprintf("csm_cli: %q\ncsm_admin_host: localhost\ncsm_cluster: prod\n", csm) +
		manual.Read(t, "guides/ansible.md").Section(t, "Use your company's CA").Blocks("yaml")[0].Text

	for _, step := range []struct{ more, flag, wantChanged, wantSigner string }{
		{"", "--check", "changed=1", ""},
		{"", "--diff", "changed=2", `"subject": "C=DE,O=Acme"`},
		{"", "--diff", "changed=0", `"subject": "C=DE,O=Acme"`},
		{"\n  allow_names: ['www.{name}']\n  dns_only: true", "--diff", "changed=1", `"www.{name}"`},
	} {
		c.write("variables.yml", variables+step.more)
		if out := c.run("ansible-playbook", "local.yml", step.flag, "-e", "@variables.yml"); !strings.Contains(out, step.wantChanged) {
			t.Fatalf("got no %q in:\n%s", step.wantChanged, out)
		}

		got := c.run("sh", "-c", csm+" api GET /v1/tenants/default/authorities/corp/signer || true")
		if !strings.Contains(got, step.wantSigner) {
			t.Errorf("got the signer %s, want %s in it", got, step.wantSigner)
		}
	}
}
