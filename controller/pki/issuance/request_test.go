//go:build components

package issuance_test

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// tools is a folder in which a test runs openssl and keytool.
type tools struct {
	t   *testing.T
	dir string
}

func (s tools) run(name string, args ...string) {
	s.t.Helper()
	cmd := exec.Command(name, args...)
	cmd.Dir = s.dir
	if out, err := cmd.CombinedOutput(); err != nil {
		s.t.Fatalf("%s %v: %v\n%s", name, args, err, out)
	}
}

func (s tools) request(file string) []byte {
	s.t.Helper()
	b, err := os.ReadFile(filepath.Join(s.dir, file))
	must(s.t, err)
	der, err := certificate.FindRequest(b)
	must(s.t, err)
	return der
}

// openssl makes a request with these extensions.
func (s tools) openssl(subject string, extensions ...string) []byte {
	s.t.Helper()
	args := []string{"req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-384", "-nodes", "-keyout", "key.pem",
		"-out", "request.pem", "-subj", subject}
	for _, e := range extensions {
		args = append(args, "-addext", e)
	}
	s.run("openssl", args...)
	return s.request("request.pem")
}

func TestARequestIsAnsweredWithWhatWasAskedOrToldWhatChanged(t *testing.T) {
	w, s := newWorld(t, algorithm.P384, issuance.Options{}), tools{t, t.TempDir()}
	long := "token-store-0.token-store-peers.payments-production.svc.cluster.example"
	s.run("keytool", "-genkeypair", "-keystore", "k.p12", "-storetype", "PKCS12", "-storepass", "changeit", "-alias", "a",
		"-keyalg", "EC", "-groupname", "secp384r1", "-dname", "CN="+long)
	s.run("keytool", "-certreq", "-keystore", "k.p12", "-storepass", "changeit", "-alias", "a", "-ext", "san=dns:"+long,
		"-file", "long.csr")
	for _, x := range []struct {
		csr                            []byte
		subject, names, usages, change string
	}{
		{s.openssl("/CN=app", "subjectAltName=DNS:app.example"), "CN=app,O=default", "DNS:app.example", "clientAuth", ""},
		{s.openssl("/C=DE/O=Example AG/OU=Payments/CN=billing"), "CN=billing,OU=Payments,O=Example AG,C=DE", "", "clientAuth", ""},
		{s.openssl("/DC=example/CN=billing/emailAddress=a@b.example"), "CN=billing,O=default", "", "clientAuth",
			"subject: DC=example -> ; subject: emailAddress=a@b.example -> "},
		{s.openssl("/CN=proxy", "subjectAltName=DNS:proxy.example", "extendedKeyUsage=serverAuth"), "CN=proxy,O=default",
			"DNS:proxy.example", "serverAuth clientAuth",
			"usages: serverAuth -> clientAuth, serverAuth"},
		{s.openssl("/CN=proxy", "extendedKeyUsage=serverAuth,clientAuth"), "CN=proxy,O=default", "", "serverAuth clientAuth", ""},
		{s.openssl("/CN=tool", "extendedKeyUsage=codeSigning", "keyUsage=digitalSignature,nonRepudiation",
			"basicConstraints=critical,CA:TRUE"), "CN=tool,O=default", "", "clientAuth",
			"usages: 1.3.6.1.5.5.7.3.3 -> clientAuth; keyUsage: digitalSignature, nonRepudiation -> digitalSignature; extension: CA:TRUE -> CA:FALSE"},
		{s.openssl("/CN=ada", "subjectAltName=otherName:1.3.6.1.4.1.311.20.2.3;UTF8:ada@example,URI:urn:uuid:0a1b",
			"tlsfeature=status_request"), "CN=ada,O=default", "URI:urn:uuid:0a1b", "clientAuth",
			"names: other name 1.3.6.1.4.1.311.20.2.3 -> ; extension: tlsfeature -> "},
		{s.request("long.csr"), "O=default", "DNS:" + long, "clientAuth", "subject: CN=" + long + " -> "},
	} {
		r := w.person(x.csr)
		dry, err := w.issuance.Validate(context.Background(), r)
		must(t, err)
		got, err := w.issuance.Issue(context.Background(), r)
		must(t, err)
		leaf, err := certificate.Parse(got.Leaf())
		must(t, err)
		d := certificate.Describe(leaf)
		if d.Subject != x.subject || certificate.OfCertificate(leaf).String() != x.names ||
			strings.Join(d.ExtKeyUsage, " ") != x.usages || told(got.Changes) != x.change {
			t.Errorf("%s %s %v\n%s\nwant %s %s %s\n%s", d.Subject, certificate.OfCertificate(leaf), d.ExtKeyUsage,
				told(got.Changes), x.subject, x.names, x.usages, x.change)
		}
		if told(dry.Changes) != told(got.Changes) || dry.Template != got.Record.Template {
			t.Errorf("the dry run tells %s of %s", told(dry.Changes), dry.Template)
		}
	}
}

func TestAProfileCanBeChosen(t *testing.T) {
	w, s := newWorld(t, algorithm.P384, issuance.Options{}), tools{t, t.TempDir()}
	for template, usages := range map[string]int{"application": 1, "server": 2} {
		r := w.person(s.openssl("/CN=app", "extendedKeyUsage=serverAuth"))
		r.Template = template
		got, err := w.issuance.Issue(context.Background(), r)
		must(t, err)
		leaf, err := certificate.Parse(got.Leaf())
		must(t, err)
		if len(leaf.ExtKeyUsage) != usages || got.Record.Template != template || len(got.Changes) != 1 {
			t.Errorf("%s: %v, %s", template, leaf.ExtKeyUsage, told(got.Changes))
		}
	}
}

func TestAValidityIsCutAtTheEndOfTheIssuerAndTold(t *testing.T) {
	w, s := newWorld(t, algorithm.P384, issuance.Options{}), tools{t, t.TempDir()}
	w.log.Clock.Advance(authority.IssuerValidity - 40*24*time.Hour)
	r := w.person(s.openssl("/CN=app"))
	r.Validity, r.RequestID = 90*24*time.Hour, "again"
	for _, repeated := range []bool{false, true} {
		got, err := w.issuance.Issue(context.Background(), r)
		must(t, err)
		if got.Repeated != repeated || told(got.Changes) != "validity: 90d -> 40d" && told(got.Changes) != "validity: 90d -> 39d" {
			t.Errorf("repeated %v: %s", got.Repeated, told(got.Changes))
		}
	}
}

// under makes an authority below a company's intermediate CA with these extensions, all of it by openssl.
func (w *world) under(s tools, id, extensions string) {
	s.t.Helper()
	name := authority.Name("default", id)
	csr, err := w.authorities.Request(context.Background(), name, authority.RequestOptions{Region: "eu", Actor: actor})
	must(s.t, err)
	usual := "basicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign,cRLSign\nsubjectKeyIdentifier=hash\nauthorityKeyIdentifier=keyid\n"
	for file, text := range map[string]string{"mid.ext": usual + extensions, "our.ext": usual,
		"our.csr": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: csr}))} {
		must(s.t, os.WriteFile(filepath.Join(s.dir, file), []byte(text), 0o600))
	}
	p384 := []string{"-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-384", "-nodes"}
	s.run("openssl", append([]string{"req", "-x509", "-keyout", "root.key", "-out", "root.pem", "-days", "3650", "-subj",
		"/CN=Company " + id}, p384...)...)
	s.run("openssl", append([]string{"req", "-new", "-keyout", "mid.key", "-out", "mid.csr", "-subj", "/CN=Servers " + id}, p384...)...)
	s.run("openssl", "x509", "-req", "-in", "mid.csr", "-CA", "root.pem", "-CAkey", "root.key", "-CAcreateserial", "-days",
		"1800", "-extfile", "mid.ext", "-out", "mid.pem")
	s.run("openssl", "x509", "-req", "-in", "our.csr", "-CA", "mid.pem", "-CAkey", "mid.key", "-CAcreateserial", "-days",
		"900", "-extfile", "our.ext", "-out", "our.pem")
	var chain []*x509.Certificate
	for _, file := range []string{"our.pem", "mid.pem", "root.pem"} {
		b, err := os.ReadFile(filepath.Join(s.dir, file))
		must(s.t, err)
		c, err := certificate.DecodePEM(b)
		must(s.t, err)
		chain = append(chain, c...)
	}
	_, err = w.authorities.Install(context.Background(), name, chain, actor)
	must(s.t, err)
	w.authority = name
}

// verifies asks openssl.
func (s tools) verifies(got *issuance.Issued) bool {
	s.t.Helper()
	must(s.t, os.WriteFile(filepath.Join(s.dir, "leaf.pem"), certificate.EncodeDER(got.Chain...), 0o600))
	cmd := exec.Command("openssl", "verify", "-CAfile", "root.pem", "-untrusted", "leaf.pem", "leaf.pem")
	cmd.Dir = s.dir
	return cmd.Run() == nil
}

func TestNothingIsSignedThatTheChainAboveDoesNotPermit(t *testing.T) {
	w, s := newWorld(t, algorithm.P384, issuance.Options{}), tools{t, t.TempDir()}
	w.log.Clock.Advance(time.Since(statetest.Start) + time.Minute)
	issue := func(reason string, csr []byte) {
		t.Helper()
		r := w.person(csr)
		_, dry := w.issuance.Validate(context.Background(), r)
		got, err := w.issuance.Issue(context.Background(), r)
		if fault.HasReason(dry, reason) != fault.HasReason(err, reason) || (dry == nil) != (err == nil) {
			t.Errorf("the dry run says %v, the real one %v", dry, err)
		}
		if reason == "" {
			must(t, err)
			if !s.verifies(got) {
				t.Error("issued, and openssl refuses it")
			}
			return
		}
		wantReason(t, err, reason)
	}
	w.under(s, "names", "nameConstraints=critical,permitted;DNS:corp.example,permitted;IP:10.1.0.0/255.255.0.0,excluded;DNS:secret.corp.example\n")
	issue("", s.openssl("/CN=billing", "subjectAltName=DNS:billing.corp.example,IP:10.1.2.3"))
	issue("", s.openssl("/CN=billing"))
	issue("name-not-permitted", s.openssl("/CN=shop", "subjectAltName=DNS:shop.other.example"))
	issue("name-not-permitted", s.openssl("/CN=shop", "subjectAltName=DNS:a.secret.corp.example"))
	issue("name-not-permitted", s.openssl("/CN=shop", "subjectAltName=IP:10.2.0.1"))
	issue("name-not-permitted", s.openssl("/CN=shop.other.example"))
	node := w.nodeRequest(t, "n")
	_, err := w.issuance.Issue(context.Background(), node)
	wantReason(t, err, "name-not-permitted")

	w.under(s, "usages", "extendedKeyUsage=clientAuth\n")
	issue("", s.openssl("/CN=billing"))
	issue("usage-not-permitted", s.openssl("/CN=proxy", "extendedKeyUsage=serverAuth"))
}
