//go:build linux && components

package signers_test

import (
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/signer"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// needStep puts step and step-ca on the PATH. It builds each one that is not there yet.
func needStep(t *testing.T) {
	for program, module := range map[string]string{
		"step":    "github.com/smallstep/cli/cmd/step@v0.30.2",
		"step-ca": "github.com/smallstep/certificates/cmd/step-ca@v0.30.2",
	} {
		if _, err := exec.LookPath(program); err == nil {
			continue
		}

		dir := thirdparty.Folder(t, filepath.Base(module), func(dir string) {
			build := exec.CommandContext(t.Context(), "go", "install", module)
			build.Env = append(os.Environ(), "GOBIN="+dir, "CGO_ENABLED=0", "GOFLAGS=")
			if out, err := build.CombinedOutput(); err != nil {
				t.Fatalf("build %s: %v\n%s", module, err, out)
			}
		})
		t.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))
	}
}

// startStepCA starts step-ca with the defaults of `step ca init`. It returns the recipe's settings and the root.
func startStepCA(t *testing.T) (_ *process.Process, settings string, root *x509.Certificate) {
	needStep(t)
	dir, address := t.TempDir(), freeAddress(t)
	t.Setenv("STEPPATH", dir)
	password, rootFile := write(t, dir, "password", "test-only"), filepath.Join(dir, "certs", "root_ca.crt")
	thirdparty.Run(t, dir, "step", strings.Fields("ca init --name Company --dns 127.0.0.1 --provisioner csm --deployment-type standalone "+
		"--password-file password --address "+address)...)

	program, err := exec.LookPath("step-ca")
	must(t, err)
	server, err := process.Start(process.Spec{Name: "step-ca", Path: program, Log: filepath.Join(dir, "log"),
		Args: []string{filepath.Join(dir, "config", "ca.json"), "--password-file", password}})
	must(t, err)
	t.Cleanup(server.Kill)
	must(t, controllers.Eventually(t.Context(), time.Minute, func() error {
		return exec.CommandContext(t.Context(), "step", "ca", "health").Run()
	}))

	roots, err := certificate.ReadCertificates(read(t, rootFile))
	must(t, err)
	return server, fmt.Sprintf("SERVER=https://%s ROOT=%s PROVISIONER=csm PASSWORD_FILE=%s\n", address, rootFile, password), roots[0]
}

func openRecipe(t *testing.T, settings string) signer.Signer {
	commands := []signer.CommandConfig{{Name: "step-ca", Path: installRecipe(t, t.TempDir(), "step-ca.sh", settings)}}
	ca, err := signer.Signers{Commands: commands}.Open("command:step-ca")
	must(t, err)
	return ca
}

// nodeRequest returns a request like an agent's.
func nodeRequest(t *testing.T) signer.Request {
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	must(t, err)
	der, err := certificate.CreateRequest(&x509.CertificateRequest{Subject: pkix.Name{CommonName: "n1.shop.example"},
		DNSNames: []string{"n1.shop.example"}, IPAddresses: []net.IP{{127, 0, 0, 2}}}, key)
	must(t, err)

	csr, err := certificate.ParseRequest(der)
	must(t, err)
	return signer.Request{ID: "order", CSR: csr}
}

func TestTheRecipeForStepCA(t *testing.T) {
	tier.Full(t)
	server, settings, root := startStepCA(t)
	ctx, ca, request := t.Context(), openRecipe(t, settings), nodeRequest(t)

	answer := ca.Sign(ctx, request)
	v := signer.Check(answer.Certificates, signer.Terms{CSR: request.CSR, Root: root, AllowWeak: true, Now: time.Now()})
	if answer.Outcome != signer.Issued || len(v.Problems) > 0 {
		t.Fatalf("got %s (%s) with the problems %v, want a certificate without any", answer.Outcome, answer.Problem, v.Problems)
	}

	for range 2 {
		must(t, ca.Revoke(ctx, v.Leaf, "keyCompromise"))
	}

	for name, wrong := range map[string]string{"a lifetime above the maximum": "LIFETIME=720h", "an unknown provisioner": "PROVISIONER=other"} {
		if got := openRecipe(t, settings+wrong).Sign(ctx, request); got.Outcome != signer.Rejected {
			t.Errorf("%s: got %s (%s), want a rejection", name, got.Outcome, got.Problem)
		}
	}

	server.Kill()
	if got := ca.Sign(ctx, request); got.Outcome != signer.Unreachable {
		t.Errorf("a stopped CA: got %s (%s), want %s", got.Outcome, got.Problem, signer.Unreachable)
	}
	if err := ca.Revoke(ctx, v.Leaf, "keyCompromise"); !fault.Is(err, fault.Unavailable) {
		t.Errorf("a revocation at a stopped CA: got %v, want a retry", err)
	}
}
