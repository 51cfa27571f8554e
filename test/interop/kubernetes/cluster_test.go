//go:build linux

package kubernetes_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/netlab"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
)

const patience = 3 * time.Minute

// cluster is a Kubernetes control plane without nodes, in a network of its own. Its shell is an administrator's.
type cluster struct {
	manual.Shell
	lab    *netlab.Lab
	master *netlab.Host
	guide  manual.Page
	// images holds the program of each image, by the image's name.
	images string
	// names are the addresses of each DNS name, which the file hosts serves to all pods.
	names map[string][]string
	// root outlives the subtests: processes stop when it ends.
	root *testing.T
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func startCluster(t *testing.T) *cluster {
	tools := thirdparty.Conda(t, "kubernetes-server=1.34.3", "kubernetes-client=1.34.3", "etcd", "kubernetes-helm=4.2.0", "jq")
	deploy, err := filepath.Abs("../../../deploy")
	must(t, err)
	lab, err := netlab.New("cluster")
	must(t, err)
	t.Cleanup(lab.Close)
	dir := t.TempDir()
	c := &cluster{lab: lab, master: lab.Host(1), guide: manual.Read(t, "guides/kubernetes.md"), names: map[string][]string{}, root: t,
		images: programs.CopyTo(t, filepath.Join(dir, "images"))}
	thirdparty.Run(t, filepath.Join(deploy, "operator"), "go", "build", "-ldflags=-s -w", "-o", filepath.Join(c.images, "csm-operator"), ".")
	c.Shell = manual.Shell{Dir: dir, Bin: c.images + ":" + filepath.Join(tools, "bin"), Enter: c.master.Enter(),
		Env:   []string{"KUBECONFIG=" + filepath.Join(dir, "kubeconfig"), "NO_PROXY=*", "no_proxy=*"},
		Words: map[string]string{"REGISTRY": "registry.example", "VERSION": "1.0", "10.244.0.0/16": "10.0.0.0/8", "MASTER": c.master.Address.String()}}
	must(t, os.Symlink(deploy, filepath.Join(dir, "deploy")))
	c.Run(t, `openssl req -x509 -newkey rsa:2048 -nodes -keyout api.key -out api.crt -subj /CN=kubernetes -addext subjectAltName=IP:MASTER
		openssl genrsa -out accounts.key 2048
		echo secret,admin,1,system:masters > tokens.csv
		kubectl config set-cluster test --server https://MASTER:6443 --certificate-authority api.crt
		kubectl config set-credentials admin --token secret
		kubectl config set-context test --cluster test --user admin
		kubectl config use-context test`)
	daemon := func(name, args string) {
		c.start(t, process.Spec{Name: name, Path: filepath.Join(tools, "bin", name), Args: strings.Fields(c.Fill(args)), Network: c.master.Namespace})
	}
	daemon("etcd", "--data-dir etcd")
	daemon("kube-apiserver", `--etcd-servers http://127.0.0.1:2379 --advertise-address MASTER --endpoint-reconciler-type none
		--tls-cert-file api.crt --tls-private-key-file api.key --cert-dir certs --token-auth-file tokens.csv --authorization-mode RBAC
		--enable-admission-plugins OwnerReferencesPermissionEnforcement --service-cluster-ip-range 10.250.0.0/24
		--service-account-issuer https://kubernetes.default.svc.cluster.local --service-account-key-file accounts.key
		--service-account-signing-key-file accounts.key`)
	c.await(t, "kubectl get --raw /readyz", "ok")
	daemon("kube-controller-manager", `--kubeconfig kubeconfig --secure-port 0 --leader-elect=false --root-ca-file api.crt
		--controllers deployment,replicaset,statefulset,serviceaccount,root-ca-cert-publisher`)
	return c
}

// start runs a program until the whole test ends. If the test failed, it then prints the end of the program's log.
func (c *cluster) start(t *testing.T, spec process.Spec) *process.Process {
	t.Helper()
	spec.Dir, spec.Log = c.Dir, filepath.Join(c.Dir, spec.Name+".log")
	p, err := process.Start(spec)
	must(t, err)
	c.root.Cleanup(func() {
		running := p.Running()
		p.Kill()
		if running && c.root.Failed() {
			c.root.Logf("%s:\n%s", spec.Name, p.Tail(5))
		}
	})
	return p
}

// eventually repeats check until it returns nil.
func eventually(t *testing.T, check func() error) {
	t.Helper()
	for end := time.Now().Add(patience); ; time.Sleep(500 * time.Millisecond) {
		if err := check(); err == nil {
			return
		} else if time.Now().After(end) {
			t.Fatal(err)
		}
	}
}

// await repeats a script until it succeeds and prints want.
func (c *cluster) await(t *testing.T, script, want string) (out string) {
	t.Helper()
	eventually(t, func() error {
		var code int
		if out, code = c.Try(t, script); code != 0 || !strings.Contains(out, want) {
			return fmt.Errorf("%s\ndoes not print %q (exit code %d):\n%s", script, want, code, out)
		}
		return nil
	})
	return out
}

// get waits until an object exists, and decodes it.
func (c *cluster) get(t *testing.T, namespace, object string, into any) {
	t.Helper()
	must(t, json.Unmarshal([]byte(c.await(t, "kubectl get -o json -n "+namespace+" "+object, "{")), into))
}

func (c *cluster) apply(t *testing.T, manifest string) {
	t.Helper()
	c.Run(t, "kubectl apply -f - <<'EOF'\n"+manifest+"\nEOF")
}

// block returns the nth code block of a section of the guide.
func (c *cluster) block(t *testing.T, section, language string, n int) string {
	t.Helper()
	return c.guide.Section(t, section).Blocks(language)[n].Text
}

// resolve sets the addresses of a DNS name.
func (c *cluster) resolve(t *testing.T, name string, addresses ...string) {
	c.names[name] = addresses
	hosts := "127.0.0.1 localhost\n"
	for name, addresses := range c.names {
		for _, a := range addresses {
			hosts += a + " " + name + "\n"
		}
	}
	must(t, os.WriteFile(filepath.Join(c.Dir, "hosts"), []byte(hosts), 0o644))
}
