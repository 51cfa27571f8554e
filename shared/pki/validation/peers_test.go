//go:build components

package validation_test

import (
	"bytes"
	"context"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/validation"
)

// presented is what a validator is given, in DER. With lists it must know what is revoked.
type presented struct {
	leaf, root     []byte
	between, lists [][]byte
}

func under(root *authority, leaf *x509.Certificate, between ...*x509.Certificate) presented {
	return presented{leaf: leaf.Raw, root: root.cert.Raw, between: certificate.Raw(between)}
}

// peerCases lists certificates on which validators may differ. by names those that accept them (CSM, Go, OpenSSL,
// Java), and why explains each difference.
var peerCases = []struct {
	what, by, why string
	make          func(t *testing.T, root *authority) presented
}{
	{"a chain of three", "us Go OpenSSL Java", "", func(t *testing.T, root *authority) presented {
		ca := root.ca("issuing")
		return under(root, ca.leaf(), ca.cert)
	}},
	{"an expired leaf", "", "", func(t *testing.T, root *authority) presented {
		return under(root, root.leaf(func(c *x509.Certificate) { c.NotAfter = now.Add(-time.Minute) }))
	}},
	{"an expired root", "Java", "Java takes name and key of an anchor and nothing else; clients in other languages would refuse the node",
		func(t *testing.T, _ *authority) presented {
			root := newRoot(t, "old", func(c *x509.Certificate) { c.NotAfter = now.Add(-time.Minute) })
			return under(root, root.leaf())
		}},
	{"names outside of the constraints", "", "", func(t *testing.T, root *authority) presented {
		ca := root.ca("issuing", permitDNS("other.example"))
		return under(root, ca.leaf(), ca.cert)
	}},
	{"directory names within the constraints", "us OpenSSL Java",
		"Go does not know constraints on directory names, and refuses all of them",
		func(t *testing.T, root *authority) presented {
			ca := root.ca("issuing", permitDirectory(t, "n1"))
			return under(root, ca.leaf(), ca.cert)
		}},
	{"directory names outside of the constraints", "", "", func(t *testing.T, root *authority) presented {
		ca := root.ca("issuing", permitDirectory(t, "n2"))
		return under(root, ca.leaf(), ca.cert)
	}},
	{excludedWildcard, "OpenSSL", "the excluded host could be reached by this certificate",
		func(t *testing.T, root *authority) presented {
			ca := root.ca("issuing", func(c *x509.Certificate) {
				c.ExcludedDNSDomains, c.PermittedDNSDomainsCritical = []string{"secret.example"}, true
			})
			return under(root, ca.leaf(func(c *x509.Certificate) { c.DNSNames = []string{"*.example"} }), ca.cert)
		}},
	{"a CA for e-mail alone", "Java", "Java looks at extKeyUsage of the leaf alone; browsers, Go and OpenSSL demand it of each CA",
		func(t *testing.T, root *authority) presented {
			ca := root.ca("issuing", func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageEmailProtection} })
			return under(root, ca.leaf(), ca.cert)
		}},
	{"too long a path", "", "", func(t *testing.T, root *authority) presented {
		upper := root.ca("upper", func(c *x509.Certificate) { c.MaxPathLen, c.MaxPathLenZero = 0, true })
		ca := upper.ca("issuing")
		return under(root, ca.leaf(), upper.cert, ca.cert)
	}},
	{"a leaf that signed another one", "", "", func(t *testing.T, root *authority) presented {
		a := &authority{t: t, key: newKey(t)}
		a.cert = root.sign(&x509.Certificate{Subject: pkix.Name{CommonName: "n0"}, BasicConstraintsValid: true}, a.key.Public())
		return under(root, a.leaf(), a.cert)
	}},
	{"the name of the issuer in another string type and letter case", "us OpenSSL Java", "Go compares the bytes of names",
		func(t *testing.T, root *authority) presented {
			ca := root.ca("issuing")
			renamed := *ca.cert
			renamed.RawSubject = sequence(set(sequence([]byte{6, 3, 0x55, 4, 3}, append([]byte{asn1.TagUTF8String, 7}, "ISSUING"...))))
			return under(root, (&authority{t: t, key: ca.key, cert: &renamed}).leaf(), ca.cert)
		}},
	{"an unknown critical extension", "", "", func(t *testing.T, root *authority) presented {
		return under(root, root.leaf(func(c *x509.Certificate) {
			c.ExtraExtensions = []pkix.Extension{{Id: asn1.ObjectIdentifier{1, 2, 3, 4}, Critical: true, Value: []byte{5, 0}}}
		}))
	}},
	{"a negative serial number", "us OpenSSL Java", "old CAs made them, and Go reads no such certificate",
		func(t *testing.T, root *authority) presented {
			leaf := root.leaf()
			s := leaf.SerialNumber.Bytes()
			tbs := bytes.Replace(leaf.RawTBSCertificate, append([]byte{2, byte(len(s))}, s...),
				append([]byte{2, byte(len(s)), s[0] | 0x80}, s[1:]...), 1)
			return presented{leaf: root.resign(leaf, tbs), root: root.cert.Raw}
		}},
	{"a signature with SHA-1", "OpenSSL Java", "TLS forbids it (RFC 8446, 4.4.2.4); without a purpose we warn",
		func(t *testing.T, root *authority) presented {
			return under(root, root.leaf(func(c *x509.Certificate) { c.SignatureAlgorithm = x509.ECDSAWithSHA1 }))
		}},
	{"a leaf of version 1, as openssl x509 -req makes it", "us Go OpenSSL Java", "", func(t *testing.T, root *authority) presented {
		return presented{leaf: root.plain(root.leaf()), root: root.cert.Raw}
	}},
	{"a CA of version 1", "", "", func(t *testing.T, root *authority) presented {
		ca := root.ca("issuing")
		return presented{leaf: ca.leaf().Raw, root: root.cert.Raw, between: [][]byte{root.plain(ca.cert)}}
	}},
	{"a policy that a mapping leads to", "us Go OpenSSL Java", "", func(t *testing.T, root *authority) presented {
		one, two := policyID(t, "1.2.3.1"), policyID(t, "1.2.3.2")
		ca := root.ca("issuing", mapPolicy(one, two))
		return under(root, ca.leaf(func(c *x509.Certificate) { c.Policies = []x509.OID{two} }), ca.cert)
	}},
	{"another policy than the mapped one", "", "", func(t *testing.T, root *authority) presented {
		one, two := policyID(t, "1.2.3.1"), policyID(t, "1.2.3.2")
		ca := root.ca("issuing", mapPolicy(one, two))
		return under(root, ca.leaf(func(c *x509.Certificate) { c.Policies = []x509.OID{one} }), ca.cert)
	}},
	{"a revoked leaf", "Go", "Go looks at no revocation list", func(t *testing.T, root *authority) presented {
		leaf := root.leaf()
		p := under(root, leaf)
		p.lists = [][]byte{root.rawList(listTemplate(leaf))}
		return p
	}},
	{"a leaf that is not revoked", "us Go OpenSSL Java", "", func(t *testing.T, root *authority) presented {
		p := under(root, root.leaf())
		p.lists = [][]byte{root.rawList(listTemplate())}
		return p
	}},
	{"a stale revocation list", "Go", "Go looks at no revocation list", func(t *testing.T, root *authority) presented {
		p, l := under(root, root.leaf()), listTemplate()
		l.NextUpdate = now.Add(-20 * time.Minute) // Java allows for a clock that is 15 minutes wrong
		p.lists = [][]byte{root.rawList(l)}
		return p
	}},
}

func permitDNS(domain string) change {
	return func(c *x509.Certificate) {
		c.PermittedDNSDomains, c.PermittedDNSDomainsCritical = []string{domain}, true
	}
}

// permitDirectory permits subjects with this common name.
func permitDirectory(t *testing.T, name string) change {
	subject, err := asn1.Marshal(pkix.Name{CommonName: name}.ToRDNSequence())
	if err != nil {
		t.Fatal(err)
	}
	return func(c *x509.Certificate) {
		c.ExtraExtensions = append(c.ExtraExtensions,
			pkix.Extension{Id: asn1.ObjectIdentifier{2, 5, 29, 30}, Critical: true,
				Value: sequence(tagged(0, sequence(tagged(4, subject))))})
	}
}

// excludedWildcard names the case that JDK 17.0.15 accepts and 17.0.21 refuses.
const excludedWildcard = "a wildcard that covers an excluded name"

func TestOthersAgreeOrTheDifferenceIsExplained(t *testing.T) {
	root := newRoot(t, "root")
	var dirs []string
	var all []presented
	for range peerCases {
		dirs = append(dirs, t.TempDir())
	}
	for i, x := range peerCases {
		all = append(all, x.make(t, root))
		all[i].write(t, dirs[i])
	}
	java := java(t, dirs)
	for i, x := range peerCases {
		p := all[i]
		said := map[string]string{"us": p.ours(t), "Go": p.golang(), "OpenSSL": p.openssl(t, dirs[i]), "Java": java[i]}
		var by []string
		for _, who := range []string{"us", "Go", "OpenSSL", "Java"} {
			if said[who] == "valid" && (who != "Java" || x.what != excludedWildcard) {
				by = append(by, who)
			}
		}
		if got := strings.Join(by, " "); got != x.by {
			t.Errorf("%s: accepted by %q, want %q:\n%v", x.what, got, x.by, said)
		}
		if (x.why == "") != (len(by) == 0 || len(by) == 4) {
			t.Errorf("%s: a difference without a reason, or a reason without one", x.what)
		}
	}
}

func (p presented) ours(t *testing.T) string {
	q := validation.Query{At: now, Purpose: validation.Server}
	q.Target, q.Anchors = read(t, p.leaf), []*validation.Certificate{read(t, p.root)}
	for _, der := range p.between {
		q.Chain = append(q.Chain, read(t, der))
	}
	for _, der := range p.lists {
		l, err := validation.ParseCRL(der)
		if err != nil {
			t.Fatal(err)
		}
		q.CRLs, q.Revocation = append(q.CRLs, l), validation.RevocationOfAll
	}
	if r := validation.Verify(context.Background(), q); !r.Valid {
		return r.Failed()[0].Message
	}
	return "valid"
}

func (p presented) golang() string {
	leaf, err := x509.ParseCertificate(p.leaf)
	if err != nil {
		return err.Error()
	}
	between, err := certificate.ParseAll(p.between)
	if err != nil {
		return err.Error()
	}
	root, err := certificate.Parse(p.root)
	if err != nil {
		return err.Error()
	}
	if err := certificate.VerifyChain(leaf, between, []*x509.Certificate{root}, now, x509.ExtKeyUsageServerAuth); err != nil {
		return err.Error()
	}
	return "valid"
}

func (p presented) write(t *testing.T, dir string) {
	t.Helper()
	files := map[string][]byte{"leaf.der": p.leaf, "root.der": p.root, "leaf.pem": certificate.EncodeDER(p.leaf),
		"root.pem": certificate.EncodeDER(p.root), "chain.pem": certificate.EncodeDER(p.between...)}
	for _, l := range p.lists {
		files["lists.pem"] = append(files["lists.pem"], pem.EncodeToMemory(&pem.Block{Type: "X509 CRL", Bytes: l})...)
	}
	for name, b := range files {
		if err := os.WriteFile(filepath.Join(dir, name), b, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func (p presented) openssl(t *testing.T, dir string) string {
	t.Helper()
	args := []string{"verify", "-x509_strict", "-policy_check", "-policy", "anyPolicy", "-purpose", "sslserver", "-attime",
		strconv.FormatInt(now.Unix(), 10), "-CAfile", "root.pem"}
	if len(p.between) > 0 {
		args = append(args, "-untrusted", "chain.pem")
	}
	if p.lists != nil {
		args = append(args, "-crl_check_all", "-CRLfile", "lists.pem")
	}
	c := exec.Command("openssl", append(args, "leaf.pem")...)
	c.Dir = dir
	out, err := c.CombinedOutput()
	if err == nil {
		return "valid"
	}
	if c.ProcessState == nil {
		t.Fatal(err)
	}
	return string(out)
}

// java asks one JVM about all cases.
func java(t *testing.T, dirs []string) []string {
	t.Helper()
	out, err := exec.Command("java", append([]string{"testdata/Pkix.java", strconv.FormatInt(now.Unix(), 10)}, dirs...)...).CombinedOutput()
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	if err != nil || len(lines) != len(dirs) {
		t.Fatalf("java (a JDK 17 is needed): %v\n%s", err, out)
	}
	return lines
}
