//go:build linux && components

package integrations

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/acme/acmetest"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/port"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// acmeSystem is two controllers that serve their API with a certificate of the CA "root", as docs/guides/certificates.md says.
type acmeSystem struct {
	*controllers.Plane
	resolver string
	// rootFile holds the CA that clients trust, and txtFile the TXT records of every name.
	rootFile, txtFile string
	roots             *x509.CertPool
	client            *http.Client
}

func acmeMust[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func acmeStart(t *testing.T) *acmeSystem {
	hosts, dir := acmeMust(process.Claim(120, 2, 9640, 9641, 9642, 9643, 9644)), t.TempDir()
	t.Cleanup(hosts.Release)
	plane, err := controllers.Start(t.Context(), controllers.Options{Dir: dir, Bin: programs.Dir(t), Host: hosts.Host,
		Regions: []string{"eu", "us"}, Root: "lab", Extra: "api_tls: {authority: root}\n"})
	if plane != nil {
		t.Cleanup(plane.Stop)
	}
	if err != nil {
		t.Fatal(err)
	}
	s := &acmeSystem{Plane: plane, rootFile: filepath.Join(dir, "root.pem"), txtFile: filepath.Join(dir, "txt"), roots: x509.NewCertPool()}
	dns := acmeMust(acmetest.NewDNS(func(string) []string {
		records, _ := os.ReadFile(s.txtFile)
		return strings.Fields(string(records))
	}))
	t.Cleanup(dns.Close)
	s.resolver = dns.Address()
	root := []byte(s.csm(t, "ca chain root --anchors"))
	s.roots.AppendCertsFromPEM(root)
	s.client = &http.Client{Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: s.roots}}}
	if err := os.WriteFile(s.rootFile, root, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range plane.Controllers {
		if err := controllers.Eventually(t.Context(), 2*time.Minute, func() error {
			_, err := s.client.Head("https://" + c.Address(9640) + "/healthz")
			return err
		}); err != nil {
			t.Fatal(err, plane.Tails(15))
		}
	}
	return s
}

// run runs a program without the caller's proxies and settings. It returns what the program wrote to stdout and stderr.
func (s *acmeSystem) run(t *testing.T, succeeds bool, program string, args ...string) (stdout, stderr string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	var out, errs strings.Builder
	c := exec.CommandContext(ctx, program, args...)
	c.Stdout, c.Stderr = &out, &errs
	c.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + s.Dir, "REQUESTS_CA_BUNDLE=" + s.rootFile, "LEGO_CA_CERTIFICATES=" + s.rootFile,
		"CSM_SERVER=" + s.Controllers[0].Address(9640), "CSM_CA_PIN=" + s.API.Pin, "CSM_CERT=" + s.AdminFile, "CSM_KEY=" + s.AdminFile}
	if err := c.Run(); (err == nil) != succeeds {
		t.Fatalf("%s %s: %v\n%s%s", filepath.Base(program), args, err, &out, &errs)
	}
	return out.String(), errs.String()
}

func (s *acmeSystem) csm(t *testing.T, line string) string {
	t.Helper()
	out, _ := s.run(t, true, filepath.Join(programs.Dir(t), "csm"), strings.Fields(line)...)
	return out
}

// acmeDirectory is what an operator hands to the owner of a client.
type acmeDirectory struct {
	URL, Port, TLSPort string
	KeyID, HMACKey     string
}

// directory creates a directory, and returns its URL at the second controller.
func (s *acmeSystem) directory(t *testing.T, name, flags, keyFlags string) acmeDirectory {
	d := acmeDirectory{URL: "https://" + s.Controllers[1].Address(9640) + "/acme/default/" + name + "/directory",
		Port: strconv.Itoa(acmeMust(port.Free())), TLSPort: strconv.Itoa(acmeMust(port.Free()))}
	s.csm(t, fmt.Sprintf("acme create %s --ca root --domain *.apps.test --network 127.0.0.1 --http-port %s --tls-port %s --resolver %s %s",
		name, d.Port, d.TLSPort, s.resolver, flags))
	if err := json.Unmarshal([]byte(s.csm(t, "acme key create -o json "+name+" "+keyFlags)), &d); err != nil {
		t.Fatal(err)
	}
	return d
}

// verified returns the first certificate of a file, after it has verified the chain for a host.
func (s *acmeSystem) verified(t *testing.T, file, host string) *x509.Certificate {
	t.Helper()
	chain, between := acmeMust(certificate.DecodePEM(acmeMust(os.ReadFile(file)))), x509.NewCertPool()
	for _, c := range chain[1:] {
		between.AddCert(c)
	}
	if _, err := chain[0].Verify(x509.VerifyOptions{DNSName: host, Roots: s.roots, Intermediates: between}); err != nil {
		t.Fatal(err)
	}
	return chain[0]
}

func acmeID(c *x509.Certificate) string { return certificate.Hex(certificate.Fingerprint(c.Raw)) }

func (s *acmeSystem) wantState(t *testing.T, c *x509.Certificate, state string) {
	t.Helper()
	var got struct{ State, Actor string }
	path := "/v1/tenants/default/certificates/" + acmeID(c) + "?consistency=linearizable"
	if err := s.API.Do(t.Context(), http.MethodGet, path, nil, &got); err != nil || got.State != state {
		t.Errorf("the certificate is %+v, want %s: %v", got, state, err)
	}
}

func TestACME(t *testing.T) {
	tier.Full(t)
	s := acmeStart(t)
	for name, test := range map[string]func(*testing.T){"certbot": s.certbot, "lego": s.lego, "caddy": s.caddy, "nonce": s.nonce,
		"dehydrated": s.dehydrated} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t)
		})
	}
}

func (s *acmeSystem) certbot(t *testing.T) {
	// Debian's certbot knows neither renewal information nor IP addresses.
	program, home := filepath.Join(thirdparty.Python(t, "certbot==5.8.0"), "bin", "certbot"), t.TempDir()
	d := s.directory(t, "certbot", "--wildcards --ip-addresses", "")
	certbot := func(succeeds bool, line string, more ...string) string {
		t.Helper()
		line += " -n --server " + d.URL + " --config-dir " + home + " --work-dir " + home + " --logs-dir " + home
		_, errs := s.run(t, succeeds, program, append(strings.Fields(line), more...)...)
		return errs
	}
	live := func(name string) string { return filepath.Join(home, "live", name, "fullchain.pem") }
	standalone := "certonly --standalone --http-01-address 127.0.0.1 --http-01-port " + d.Port
	const p384 = " --key-type ecdsa --elliptic-curve secp384r1"

	errs := certbot(false, standalone+" -d web.apps.test --agree-tos --eab-kid "+d.KeyID+" --eab-hmac-key "+d.HMACKey)
	if !strings.Contains(errs, "for certbot add"+p384) {
		t.Errorf("the refusal of the default key does not name the option: %s", errs)
	}
	certbot(true, standalone+" -d web.apps.test --ip-address 127.0.0.1"+p384)
	first := s.verified(t, live("web.apps.test"), "127.0.0.1")

	s.csm(t, "certificate revoke "+acmeID(first)+" --yes")
	certbot(true, "renew --no-random-sleep-on-renew")
	second := s.verified(t, live("web.apps.test"), "web.apps.test")
	if second.Equal(first) {
		t.Fatal("renewal information did not make certbot replace the revoked certificate")
	}
	certbot(true, "revoke --cert-name web.apps.test --reason superseded --no-delete-after-revoke")
	s.wantState(t, second, "revoked")

	certbot(true, "certonly --manual --preferred-challenges dns -d *.shop.apps.test -d shop.apps.test"+p384,
		"--manual-auth-hook", `echo "$CERTBOT_VALIDATION" >>`+s.txtFile)
	s.verified(t, live("shop.apps.test"), "www.shop.apps.test")
}

func (s *acmeSystem) lego(t *testing.T) {
	s.csm(t, "app create orders --dns orders.apps.test")
	d, home := s.directory(t, "lego", "", "--app orders"), t.TempDir()
	lego := func(command string) {
		t.Helper()
		s.run(t, true, "lego", strings.Fields("--server "+d.URL+" --path "+home+" --email ops@example.com --accept-tos --eab --kid "+d.KeyID+
			" --hmac "+d.HMACKey+" --key-type ec384 --tls --tls.port 127.0.0.1:"+d.TLSPort+" -d orders.apps.test "+command)...)
	}
	file := filepath.Join(home, "certificates", "orders.apps.test.crt")
	lego("run")
	first := s.verified(t, file, "orders.apps.test")
	lego("renew --no-random-sleep")
	if !s.verified(t, file, "orders.apps.test").Equal(first) {
		t.Error("lego's own threshold renewed a new certificate")
	}
	lego("renew --days 90 --no-random-sleep")
	second := s.verified(t, file, "orders.apps.test")
	if second.Equal(first) || len(second.URIs) != 1 {
		t.Errorf("the certificate was not renewed, or lacks the application's SPIFFE ID: %v", second.URIs)
	}
	lego("revoke")
	s.wantState(t, first, "active")
	s.wantState(t, second, "revoked")
	if out := s.csm(t, "acme account list lego"); !strings.Contains(out, "ops@example.com") {
		t.Errorf("the account is not listed:\n%s", out)
	}
}

func (s *acmeSystem) dehydrated(t *testing.T) {
	home := t.TempDir()
	web := httptest.NewServer(http.StripPrefix("/.well-known/acme-challenge", http.FileServer(http.Dir(home))))
	defer web.Close()
	d := s.directory(t, "dehydrated", "--http-port "+strings.TrimPrefix(web.URL, "http://127.0.0.1:"), "")
	config := fmt.Appendf(nil, "CA=%s\nEAB_KID=%s\nEAB_HMAC_KEY=%s\nWELLKNOWN=%s\nCURL_OPTS='--cacert %s'\n",
		d.URL, d.KeyID, d.HMACKey, home, s.rootFile)
	if err := os.WriteFile(home+"/config", config, 0o600); err != nil {
		t.Fatal(err)
	}
	cron := func() *x509.Certificate {
		s.run(t, true, "dehydrated", "--config", home+"/config", "--accept-terms", "--cron", "--domain", "mail.apps.test")
		return s.verified(t, home+"/certs/mail.apps.test/fullchain.pem", "mail.apps.test")
	}
	if first := cron(); !cron().Equal(first) {
		t.Error("the second run renewed a new certificate")
	}
}
