//go:build linux && components

package residency

import (
	"bufio"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/acme"
	"golang.org/x/crypto/ocsp"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/fleetsim"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

const issue = "certificate issue --ca root --server-key P-384 --dns "

// TestATenantWithDataIsBoundMovedAndRecovered binds the tenant default while the leader is outside its region.
func TestATenantWithDataIsBoundMovedAndRecovered(t *testing.T) {
	tier.Full(t)
	s := start(t)
	home, change := s.home.Region, " --reason law --yes"
	s.csm(issue + "old.example --out old.pem")
	s.fails("tenant bind default --regions mars"+change, "no controller in region mars")
	s.csm("tenant bind default --regions "+home+" --reason law --dry-run", "the key of root/root was readable there", "archived: 1")
	s.csm("tenant bind default --regions "+home+change, "controllers with its keys: "+s.home.Name)
	s.csm("tenant residency default", "Left from before the binding", "Clusters and nodes")
	s.csm("certificate search old.example", "old.example")
	s.watchOutside()
	s.revocationOutside()
	s.acmeOutside()
	s.notifyFromHome()
	s.agentsOutside()
	s.authorityOutside()
	s.csm("report run expiry --days 3650 --format csv --out expiry.csv")
	s.fileHolds("expiry.csv", "watched.example")
	s.csm("key rotate default" + change)
	s.csm("key rotate" + change)
	s.csm("key kek rotate --wait" + change)
	s.csm("key recovery replace --out share.key" + change)
	for _, c := range s.Controllers {
		must(t, controllers.Eventually(t.Context(), time.Minute, func() error { return s.healthy(c) }))
	}
	if leader, err := s.Leader(t.Context()); err != nil || leader == s.home {
		t.Fatalf("the leader is %v (%v), so the test proves nothing", leader, err)
	}

	s.csm("tenant bind default --regions "+home+","+s.leader.Region+change, s.leader.Name)
	s.csm("tenant unbind default"+change, "is not bound")
	s.csm("certificate search watched.example", "watched.example")
	s.csm("tenant bind default --regions " + home + change)

	s.csm("tenant create shop")
	s.home.Kill()
	s.eventually(s.outside, "tenant residency default", "not ready")
	s.fails(issue+"down.example", "tenant default is bound to "+home, "start or unseal "+s.home.Name)
	s.csm("ca create root -T shop --region " + s.outside.Region)
	s.csm(issue + "shop.example --out shop.pem -T shop")
	must(t, lacks(s.remove(s.home), []string{"only controller that has the keys of tenant default"}))
	s.fails("tenant bind default --regions "+s.outside.Region+change, "reached no controller")
	s.fails("tenant bind default --regions "+s.outside.Region+" --recovery-share recovery.key"+change, "not the recovery share")
	s.csm("tenant bind default --regions " + s.outside.Region + " --recovery-share share.key" + change)
	s.remove(s.home)
	s.eventually(s.leader, issue+"back.example --out back.pem")
	s.eventually(s.leader, "certificate search watched.example", "watched.example")
}

// healthy fails if a controller reports anything but the missing backup.
func (s system) healthy(c *controllers.Controller) error {
	var status struct{ Conditions []struct{ Type string } }
	err := s.API.On(s.t.Context(), c.Address(9640), http.MethodGet, "/v1/system", nil, &status)
	if err == nil && fmt.Sprint(status.Conditions) != "[{no-backup}]" {
		err = fmt.Errorf("%s reports %v", c.Name, status.Conditions)
	}
	return err
}

// remove removes a controller, and returns what a refusal says.
func (s system) remove(c *controllers.Controller) string {
	err := s.API.On(s.t.Context(), s.outside.Address(9640), http.MethodPost, "/v1/system/controllers/"+c.Name+":remove",
		map[string]string{"reason": "lost"}, nil)
	if err != nil && !strings.Contains(err.Error(), "last-holder") {
		s.t.Fatal(err)
	}
	return fmt.Sprint(err)
}

// watchOutside follows a watch through a controller outside. A caller without credentials is refused.
func (s system) watchOutside() {
	url := "https://" + s.outside.Address(9640) + "/v1/tenants/default/certificates?watch=true"
	watch, err := s.API.Client.Get(url)
	must(s.t, err)
	defer watch.Body.Close()
	if served := watch.Header.Get("CSM-Controller"); served != s.home.Name {
		s.t.Fatalf("%s served the watch", served)
	}
	s.csm(issue + "watched.example --out watched.pem")
	for lines := bufio.NewScanner(watch.Body); !strings.Contains(lines.Text(), "watched.example"); {
		if !lines.Scan() {
			s.t.Fatalf("the watch ended: %v", lines.Err())
		}
	}
	transport := s.API.Client.Transport.(*http.Transport).Clone()
	defer transport.CloseIdleConnections()
	transport.TLSClientConfig.Certificates, transport.TLSClientConfig.GetClientCertificate = nil, nil
	refused, err := (&http.Client{Transport: transport}).Get(url)
	must(s.t, err)
	defer refused.Body.Close()
	if refused.StatusCode != http.StatusUnauthorized {
		s.t.Errorf("a stranger gets status %d", refused.StatusCode)
	}
}

// revocationOutside revokes a certificate, and finds it in the list and the OCSP response that a controller outside serves.
func (s system) revocationOutside() {
	s.csm("certificate revoke " + s.csm("certificate search old.example -o name") + " --why superseded --yes")
	text, err := os.ReadFile(filepath.Join(s.Dir, "old.pem"))
	must(s.t, err)
	chain, err := certificate.DecodePEM(text[strings.Index(string(text), "-----BEGIN CERTIFICATE"):])
	must(s.t, err)
	_, path, _ := strings.Cut(chain[0].CRLDistributionPoints[0], "/crl/")
	fetch := func(path string) []byte {
		response, err := http.Get("http://" + s.outside.Address(9643) + path)
		must(s.t, err)
		defer response.Body.Close()
		der, err := io.ReadAll(response.Body)
		must(s.t, err)
		return der
	}
	question, err := ocsp.CreateRequest(chain[0], chain[1], nil)
	must(s.t, err)
	issuer, _, _ := strings.Cut(path, "/")
	answer, err := ocsp.ParseResponse(fetch("/ocsp/"+issuer+"/"+base64.StdEncoding.EncodeToString(question)), chain[1])
	if must(s.t, err); answer.Status != ocsp.Revoked {
		s.t.Errorf("the OCSP status is %d", answer.Status)
	}
	list, err := x509.ParseRevocationList(fetch("/crl/" + path))
	must(s.t, err)
	if !slices.ContainsFunc(list.RevokedCertificateEntries, func(e x509.RevocationListEntry) bool {
		return e.SerialNumber.Cmp(chain[0].SerialNumber) == 0
	}) {
		s.t.Error("the list lacks the revoked certificate")
	}
}

// acmeOutside registers an ACME account through a controller outside. The secret of its key opens only at home.
func (s system) acmeOutside() {
	s.csm("acme create web --ca root --domain *.apps.example.com")
	var made struct{ KeyID, HMACKey string }
	must(s.t, json.Unmarshal([]byte(s.csm("acme key create web -o json")), &made))
	secret, err := base64.RawURLEncoding.DecodeString(made.HMACKey)
	must(s.t, err)
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(s.t, err)
	base := "https://" + s.outside.Address(9640) + "/acme/default/web/"
	client := &acme.Client{Key: key, HTTPClient: s.API.Client, DirectoryURL: base + "directory"}
	_, err = client.Register(s.t.Context(), &acme.Account{ExternalAccountBinding: &acme.ExternalAccountBinding{KID: made.KeyID, Key: secret}},
		acme.AcceptTOS)
	must(s.t, err)
	order, err := client.AuthorizeOrder(s.t.Context(), acme.DomainIDs("web.apps.example.com"))
	if must(s.t, err); !strings.HasPrefix(order.FinalizeURL, base) {
		s.t.Errorf("the order sends the client to %s", order.FinalizeURL)
	}
}

// notifyFromHome checks a loop of the leader: the secret of the tenant's channel opens only at home.
func (s system) notifyFromHome() {
	var delivered atomic.Bool
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), "certificate.issue") {
			delivered.Store(true)
		}
	}))
	s.t.Cleanup(hook.Close)
	s.write("hook.secret", "a secret of more than thirty-two characters")
	s.csm("notify settings --allow 127.0.0.1/32")
	s.csm("notify create team --type webhook --secret-file hook.secret --event certificate.issue -T default --url " + hook.URL)
	s.csm(issue + "told.example --out told.pem")
	must(s.t, controllers.Eventually(s.t.Context(), time.Minute, func() error {
		if !delivered.Load() {
			return errors.New("no notification came")
		}
		return nil
	}))
}

// authorityOutside has the bound tenant's root sign, for requests that arrive outside.
func (s system) authorityOutside() {
	for _, change := range []string{"rekey root/us-1", "renew root/us-2"} {
		line := "ca " + change + " --reason audit"
		stdout, stderr, err := s.run(s.outside, line+" --dry-run")
		must(s.t, err)
		s.csm(line + " " + regexp.MustCompile(`--plan \w+`).FindString(stdout+stderr))
	}
	s.csm(issue + "rekeyed.example --out rekeyed.pem")
	s.csm("certificate search rekeyed.example -o json", "issuers/us-2-r2")
}

func (s system) fileHolds(name string, want ...string) {
	content, err := os.ReadFile(filepath.Join(s.Dir, name))
	if err := errors.Join(err, lacks(string(content), want)); err != nil {
		s.t.Errorf("%s: %v", name, err)
	}
}

// agentsOutside has agents that join through a controller outside install certificates, and prove them to each other.
func (s system) agentsOutside() {
	s.csm("cluster create prod --ca root --cassandra-name prod")
	pace := fleetsim.Pace{Reload: 50 * time.Millisecond, Ask: 20 * time.Millisecond, Handshake: 5 * time.Millisecond, Boot: 100 * time.Millisecond}
	spec, err := fleetsim.Over(s.Plane, s.t.TempDir(), 1, pace, fleetsim.Ring{Cluster: "prod", First: 1, Nodes: 2, Datacenters: 1, Racks: 2})
	must(s.t, err)
	spec.Controllers = []string{s.outside.Address(9641)}
	must(s.t, fleetsim.Lay(s.t.Context(), spec, fleetsim.TokensOf(s.Plane)))
	fleet, err := fleetsim.Start(spec, s.Bin)
	must(s.t, err)
	defer fleet.Kill()
	must(s.t, controllers.Eventually(s.t.Context(), 3*time.Minute, func() error {
		agents, err := fleet.Agents(s.t.Context())
		for _, a := range agents {
			if a.Moves == 0 || a.Proved == 0 {
				return fmt.Errorf("an agent has not installed, or is not proved: %s", fleet.Tail(10))
			}
		}
		return err
	}))
	s.csm("node list -c prod -o wide")
}
